/*
 * index_search.h - uses the word indexes of a named log to find the entries that
 * may contain some texts.
 *
 * An index is only a hint. All entries without a usable index are candidates, and
 * the caller must check every candidate.
 */
#ifndef INDEX_SEARCH_H
#define INDEX_SEARCH_H

#include "client/core/runs.h"
#include "client/name/named_log.h"

struct index_search;

/* The part of the epoch (see index_stamp.h) that all logs have in common. The searches that
 * share a cache trust it for as long as other metadata that was read ahead. */
struct epoch_cache {
	bool is_valid;
	int64_t time; /* The value of bk_now() before the request. */
	struct bk_node_stat forced;
};

/* Everything that the members point to must outlive the search. */
struct index_query {
	struct bk_client *client;
	int64_t chain_id;
	struct bk_node_stat name_stat;   /* See bk_named_log_reader_stat(). */
	struct epoch_cache *epoch_cache; /* It may be NULL. */
	const struct bk_password *password; /* See bk_reader_open(). */
	struct bk_keyring *keyring;         /* The decryption keys, or NULL. */
	/* An entry matches if it contains each text between word boundaries, or with `any`
	 * at least one text. The case of ASCII letters does not matter. */
	const struct bk_bytes *texts;
	size_t ntexts;
	bool any;
	/* Unless `nalso` is 0, an entry must also contain all words of one of these texts. */
	const struct bk_bytes *also;
	size_t nalso;
	/* An entry is exempt from `also` if it has a word of each text in this list, which ends
	 * with NULL. The words of the first text should be rare. */
	const char *const *exempt;
};

/* Begin to list the log's indexes, without blocking. Return NULL if memory runs
 * out. */
struct index_search *index_search_new(const struct index_query *query);
/* No call on the search may be in progress. Accepts NULL. */
void index_search_free(struct index_search *s);

/* Return whether every match has a word by which an index can skip other entries. */
bool index_search_has_keys(const struct index_search *s);

/*
 * Replace `candidates` with the entries of `ledger` that must be read. `meta` is the
 * ledger's metadata. Entries that were given up as lost are candidates, so that they
 * are reported. If no index applies, the only run is 0 to BK_ENTRY_ID_MAX.
 *
 * The call blocks while it reads indexes, which it does for many neighbouring
 * ledgers at once. Only one call may be in progress. It fails only with an
 * error of bk_fiber_check().
 */
enum bk_status index_search_ledger(struct index_search *s,
    struct bk_named_log_ledger ledger, const struct bk_ledger_meta *meta,
    struct bk_runs *candidates);

/* Return the number of the log's indexes, blocking. */
size_t index_search_count(struct index_search *s);
/* Return how many readers would run at once to consult all of them. This blocks too. */
size_t index_search_readers(struct index_search *s);
/* Return whether stamped indexes show that the ledger has no match and nothing to report,
 * so that it need not be opened. The call blocks like index_search_ledger(). */
bool index_search_rules_out(struct index_search *s,
    struct bk_named_log_ledger ledger);

/* Return the bytes of the closed and parked ledgers for which index_search_ledger() has
 * found no usable index. */
int64_t index_search_unindexed(const struct index_search *s);

#endif
