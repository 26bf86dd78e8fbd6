/*
 * ledger_name.h - looks up the named log to which a ledger belongs.
 *
 * The bookie needs the name when a peer's permissions are limited to certain
 * names; see "Keys and peers" in bk(7). The name is stored in the ledger's
 * metadata and never changes, so results are cached.
 */
#ifndef BOOKIE_LEDGER_NAME_H
#define BOOKIE_LEDGER_NAME_H

#include "meta/ledger/ledger_tree.h"

struct ledger_names;

struct ledger_owner {
	struct bk_bytes log; /* Empty if the ledger belongs to no named log. */
	bool is_hub;
};

/* Create the cache that maps ledgers to named logs. known(arg) is called from the
 * event loop whenever a lookup completes. */
struct ledger_names *ledger_names_new(const struct bk_tree *tree,
    const char *bookie_id, void (*known)(void *arg), void *arg);
/* Free `n`, which may be NULL. Close the metadata store first. */
void ledger_names_free(struct ledger_names *n);

/*
 * Get the log or hub to which a ledger belongs, for a request that arrived
 * at the time `arrival`. *owner is valid until the next call. The result is:
 *
 * - BK_OK
 * - BK_ECANCELED if the lookup is in progress; retry after each known()
 *   callback
 * - BK_ENOLEDGER if the ledger did not exist at some time since the arrival
 * - BK_EUA if its id or its metadata is invalid
 * - BK_ETOOMANY if the lookup failed and may be retried later
 */
enum bk_status ledger_name(struct ledger_names *n, int64_t ledger_id,
    int64_t arrival, struct ledger_owner *owner);
/*
 * Get the rules for adds to a ledger by a peer that may only append. The ledger's metadata
 * is watched until it is closed. *rules is valid until the next call of either function.
 * The results are those of ledger_name(), and BK_EUA if the ledger is not part of a log.
 */
struct append_rules;
enum bk_status ledger_rules(struct ledger_names *n, int64_t ledger_id,
    int64_t arrival, const struct append_rules **rules);

#endif
