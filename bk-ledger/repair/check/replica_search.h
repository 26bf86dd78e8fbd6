/*
 * replica_search.h - asks every registered bookie for its entries of a closed ledger.
 *
 * Metadata from an old dump does not list the bookies to which a ledger has moved since.
 * But a bookie that is not listed may also store a different ledger that had the same id,
 * whose digests are just as valid. Sample entries of its copy are therefore compared with:
 *
 * - the ledger's length and range of timestamps, according to the metadata;
 * - the same entry, or else the length in the next entry's header, in an accepted copy.
 *
 * A copy is accepted if at least one comparison is possible, and none fails. The copies
 * of the ledger's own bookies are accepted from the start. The search changes nothing.
 */
#ifndef LEDGER_REPLICA_SEARCH_H
#define LEDGER_REPLICA_SEARCH_H

#include "bk-ledger/repair/check/held_entries.h"
#include "bk-ledger/repair/check/replica_check.h"

struct found_copy {
	char *bookie;
	struct held_entries held;
	enum copy_verdict {
		COPY_UNPROVEN,
		COPY_ACCEPTED,
		COPY_FOREIGN
	} verdict;
	/* Why the bookie could not be asked, or BK_OK. */
	enum bk_status failure;
};

struct replica_search {
	/* The caller zeroes the struct and sets the members up to `delays`. */
	struct bk_client *c;
	int64_t ledger_id;
	const struct check_result *checked;
	const struct fragment *fragment;
	int64_t entry; /* An entry that the fragment's members do not supply. */
	/* Its silent bookies are not asked. It may be NULL. */
	struct delays *delays;

	struct bk_digester digester;
	struct found_copy *copies; /* One for each registered bookie. */
	size_t ncopies;
};

/* Search, blocking, and warn of the copies that are not accepted. An error of a bookie
 * does not fail the search. Call replica_search_fini() in every case. */
enum bk_status replica_search_run(struct replica_search *s);
void replica_search_fini(struct replica_search *s);
/* Return the first entry from `entry` on that the copy may have, or -1. Without a list,
 * it may have any entry of the ledger. */
int64_t replica_search_next(const struct replica_search *s,
    const struct found_copy *copy, int64_t entry);
/* Return a bookie that could not be asked, or NULL. */
const struct found_copy *replica_search_first_failed(
    const struct replica_search *s);

/* Return whether a repair would find the entry on a bookie that is not listed for it,
 * blocking. *skips is set if a bookie does not respond, and prevents further searches. */
bool replica_search_finds(struct bk_client *c, int64_t ledger_id,
    const struct check_result *checked, const struct fragment *f, int64_t entry,
    bool *skips);

#endif
