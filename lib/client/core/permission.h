/*
 * permission.h - asks bookies whether they would serve this client, before it
 * changes any metadata.
 *
 * The metadata store knows nothing of the bookies' peers file. A client that
 * first learned of a refusal from its first add or fence would already have
 * changed the metadata. The query also finds bookies that are down, and keys or
 * certificates that either side does not trust. A bookie without this extension
 * of the protocol permits every client that it lets connect.
 */
#ifndef BK_PERMISSION_H
#define BK_PERMISSION_H

#include "client/core/client.h"
#include "quorum/quorum.h"

struct bk_permission_config {
	enum bk_intent intent;
	/* the named log concerned; empty for all logs, or for a ledger that
	 * belongs to none */
	struct bk_bytes name;
	const char *const *bookies;
	int nbookies; /* at most BK_ENSEMBLE_MAX */
	int needed;   /* number of bookies that must agree */
	/* If not NULL, `bookies` is an ensemble with these quorum sizes, and
	 * fencing the bookies that agree must be enough to stop its writer. */
	const struct bk_quorum *fence;
	/* If not NULL, this gets a bit mask of the bookies that have agreed. */
	uint64_t *agreed;
};

/*
 * Ask the bookies, and block until the result is known:
 *
 * - BK_OK as soon as enough bookies agree.
 * - EACCESS, ESASL or ETLS if too few agree and a bookie has refused.
 * - ETIMEOUT if no bookie responds and a request has timed out.
 * - EUNREACHABLE if too few respond for another reason.
 */
enum bk_status bk_permission_ask(struct bk_client *c,
    const struct bk_permission_config *config);

/* Return the configuration that asks the last ensemble of the ledger `m` for
 * `intent`. It points into `m`, and is satisfied by one bookie. */
struct bk_permission_config bk_permission_for_ledger(const struct bk_ledger_meta
							 *m,
    enum bk_intent intent);

#endif
