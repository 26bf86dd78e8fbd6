/*
 * lac.h - finds the last add confirmed (LAC) of an open ledger, which is the
 * highest entry that the writer is known to have acknowledged.
 *
 * A query goes to all bookies of one fragment (a range of entries that share an
 * ensemble). It succeeds once so many bookies have responded that the others
 * cannot form an ack quorum. A reader only reads the LAC; a recovery fences the
 * bookies with the same request.
 */
#ifndef BK_LAC_H
#define BK_LAC_H

#include "client/core/client.h"
#include "quorum/quorum.h"

struct bk_lac_query;

struct bk_lac_config {
	struct bk_client *c;
	int64_t ledger_id;
	struct bk_quorum quorum;
	const struct bk_fragment *fragment;
	/* verifies the responses; the query makes its own copy */
	const struct bk_digester *digester;
	const uint8_t *fence_key; /* master key to fence with, or NULL */
	/* If true, accept data loss: a bookie that is unregistered or has
	 * damaged data is assumed to have no entries. */
	bool lose;
	/* If true, a bookie whose last entry is unreadable does not count as a responder. */
	bool needs_last_entry;
	int64_t timeout; /* The timeout of each request. */
};

/* The result of a query. Only data with a valid digest contributes to it. */
struct bk_lac_result {
	int64_t lac; /* highest LAC found, or -1 */
	/* Each bookie may return its last entry. This is the id of the returned
	 * entry with the highest LAC in its header, or -1 if none was
	 * returned. */
	int64_t entry_id;
	/* ledger length in the header of the entry `entry_id`, or 0 */
	int64_t length;
	int64_t last_stored; /* highest id of a returned entry, or -1 */
	bool lossy; /* true if a failed bookie was assumed to have no entries */
};

/* Send a query. Return NULL if out of memory. */
struct bk_lac_query *bk_lac_query_new(const struct bk_lac_config *config);
/* Block until so many bookies have responded that the others cannot form an ack
 * quorum. Return EUA as soon as a bookie rejects the master key. If too few
 * bookies respond, return the most informative of their errors. Pending requests
 * continue afterwards, so that slow bookies are fenced too. */
enum bk_status bk_lac_query_wait(struct bk_lac_query *q,
    struct bk_lac_result *result);
/* Return a bit mask of the ensemble positions that have given a usable response. */
uint64_t bk_lac_query_responders(const struct bk_lac_query *q);
/* Cancel the pending requests and free the query. Accepts NULL. */
void bk_lac_query_free(struct bk_lac_query *q);

/* Extract the LAC from a response to READ_LAC or to a READ of the last entry.
 * Return the highest LAC that has a valid digest. If there is none, return -1
 * and set *status to EDIGEST. If `result` is not NULL, update it if the
 * response has a higher LAC. */
int64_t bk_lac_of(const struct bk_response *resp,
    const struct bk_digester *digester, int64_t ledger_id,
    enum bk_status *status, struct bk_lac_result *result);

#endif
