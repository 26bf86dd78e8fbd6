/*
 * index_plan.h - examines the indexes of a log, and finds the entries that should be
 * indexed next. It changes nothing.
 */
#ifndef BK_INDEX_PLAN_H
#define BK_INDEX_PLAN_H

#include "client/index/index_format.h"
#include "client/name/named_log.h"
#include "meta/chain/index_nodes.h"

/* A ledger that an index can cover. */
struct bk_plan_ledger {
	uint64_t position;
	struct bk_index_source source;
	bool is_encrypted;
	/* Its password or encryption differs from that of the previous ledger, so
	 * the two cannot share an index. */
	bool differs;
};

/* Entries to index. Consecutive pieces form a run, and no index spans two runs. */
struct bk_plan_piece {
	const struct bk_plan_ledger *ledger;
	struct bk_run entries;
	bool ends_run;
};

enum bk_index_state {
	/* The index is intact, or this process lacks the key or the right to tell. */
	BK_INDEX_KEPT,
	BK_INDEX_UNREACHABLE,
	BK_INDEX_USELESS, /* It is damaged, incomplete, outdated or a duplicate. */
};

struct bk_index_plan {
	struct bk_chain chain;
	struct bk_plan_ledger *ledgers;
	size_t nledgers;
	struct bk_index_nodes nodes;
	enum bk_index_state *states; /* One for each node. */
	struct bk_plan_piece *pieces;
	size_t npieces;
	/* The estimated size of the pieces, and of the runs that are still too small. */
	int64_t bytes, waiting_bytes;
	bool has_work;
	/* Encrypted ledgers were left out, for lack of a keyring. */
	bool needs_key;
};

/* This call blocks. The caller frees the plan, even after a failure. */
enum bk_status bk_index_plan_make(struct bk_client *c, const char *name,
    struct bk_keyring *keyring, int64_t min_bytes, struct bk_index_plan *plan);
void bk_index_plan_fini(struct bk_index_plan *plan);

#endif
