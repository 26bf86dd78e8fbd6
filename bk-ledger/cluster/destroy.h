/* destroy.h - the end of a cluster's metadata. */
#ifndef LEDGER_DESTROY_H
#define LEDGER_DESTROY_H

#include "tool/connect/session.h"

/* Delete all that the store has of the cluster, which must have this id and nobody
 * who serves it. Asks unless yes; prints what goes. The exit status. */
int destroy(struct bk_session *s, const char *id, bool yes, bool dry_run);

#endif
