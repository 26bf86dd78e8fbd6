/* known.h - tells a bookie that is down from a mistyped bookie id. */
#ifndef LEDGER_KNOWN_H
#define LEDGER_KNOWN_H

#include "connect/runtime.h"

/* Return whether the bookie is registered, belongs to the local cluster, or has
 * a cookie (an identity record in the metadata store). */
bool bookie_is_known(struct bk_runtime *s, const char *id);

#endif
