/*
 * index_plan.h - examines the indexes of a log, and finds the entries that should be
 * indexed next. It changes nothing.
 */
#ifndef INDEXER_PLAN_H
#define INDEXER_PLAN_H

#include "client/index/index_format.h"
#include "client/name/named_log.h"
#include "meta/chain/index_nodes.h"

/* A segment that has reached INDEXER_FINAL_BYTES is never merged. A smaller one is merged
 * with the following entries unless it is INDEXER_MERGE_RATIO times as large as they are. */
#define INDEXER_FINAL_BYTES (INT64_C(64) << 20)
#define INDEXER_MERGE_RATIO 3

/* A ledger that an index can cover. */
struct plan_ledger {
	uint64_t position;
	struct bk_index_source source;
	bool is_encrypted, is_open;
	/* It cannot share an index with the previous ledger, because its password or
	 * encryption differs, or because an irregular ledger would cost both their stamp. */
	bool differs;
};

/* Entries to index. Consecutive pieces form a run, and no index spans two runs. */
struct plan_piece {
	const struct plan_ledger *ledger;
	struct bk_run entries;
	bool ends_run;
};

enum indexer_state {
	/* The index is intact, or this process lacks the key or the right to tell. */
	INDEXER_KEPT,
	/* It is unreachable, is being merged, lacks keys, or was built before its ledger was
	 * closed. It stays until a new index overlaps it. */
	INDEXER_REPLACED,
	INDEXER_USELESS, /* It is damaged, incomplete, outdated or a duplicate. */
};

struct plan_index {
	enum indexer_state state;
	bool is_verified; /* Its table was read, and describes the ledgers. */
	/* For the index of a parked ledger, the ledger's bytes up to the end of the segment.
	 * Otherwise -1. */
	int64_t parked_bytes;
	bool needs_stamp; /* Its stamp is wrong, or is due for renewal. */
	int64_t stamp;    /* The one that it should have. */
};

struct indexer_plan {
	struct bk_chain chain;
	uint64_t epoch;  /* See index_stamp.h. */
	int64_t time_ms; /* When the examination began. */
	/* The positions of the ledgers that a search must always open, because they are
	 * open or missing, or may have lost entries. */
	struct bk_runs irregular;
	/* The ids of the ledgers with undecodable metadata. */
	struct bk_runs corrupt;
	struct plan_ledger *ledgers; /* The closed ones. */
	size_t nledgers;
	struct plan_ledger open; /* It is valid only if open.is_open is set. */
	struct bk_index_nodes nodes;
	struct plan_index *indexes; /* One for each node. */
	struct plan_piece *pieces;
	size_t npieces;
	/* The estimated size of the pieces, and of the runs that are still too small. */
	int64_t bytes, waiting_bytes;
	bool has_work; /* An index is to be built or deleted. */
	bool needs_stamps;
	/* Encrypted ledgers were left out, for lack of a keyring. */
	bool needs_key;
};

static inline bool
indexer_nodes_overlap(const struct bk_index_node *a,
    const struct bk_index_node *b)
{
	return (bk_index_bound_compare(a->first, b->last) <= 0 &&
	    bk_index_bound_compare(b->first, a->last) <= 0);
}

/* This call blocks. The caller frees the plan, even after a failure. */
enum bk_status indexer_plan_make(struct bk_client *c, const char *name,
    struct bk_keyring *keyring, int64_t min_bytes, struct indexer_plan *plan);
void indexer_plan_fini(struct indexer_plan *plan);
/* Return the stamp for an index that describes the plan's ledgers. */
int64_t indexer_plan_stamp(const struct indexer_plan *plan,
    const struct bk_index_node *node, const struct bk_index_table *table);

#endif
