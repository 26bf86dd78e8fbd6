/* accept_damage.h - "bk-ledger bookie --accept-damage". */
#ifndef LEDGER_ACCEPT_DAMAGE_H
#define LEDGER_ACCEPT_DAMAGE_H

#include "connect/runtime.h"

/* Let the bookie start once although it has lost data, unless it is up and has reported
 * no damage. Return the exit status. */
int accept_damage(struct bk_runtime *s, const char *id, bool dry_run);

#endif
