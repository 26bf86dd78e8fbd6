/*
 * earlier.h - the summaries of a named log's earlier ledgers that each new ledger gets.
 *
 * The writer copies the summaries of the previous ledger, adds one for that ledger, and
 * joins the last two while they cover equally many ledgers. A ledger thus describes n
 * predecessors in about log2(n) groups. If a reader cannot use a group whole, for example
 * after a truncation, the group's last ledger has the summaries of its parts.
 *
 * The key is written once, when the ledger is created, and describes only closed ledgers.
 * After a ledger without it, the groups begin anew.
 */
#ifndef BK_EARLIER_H
#define BK_EARLIER_H

#include "client/ledger/ledger_times.h"
#include "client/name/named_log.h"
#include "meta/ledger/all_ledgers.h"

#define BK_GROUPS_MAX 20
/* Below this number, reading all ledgers at once is faster than using their groups. */
#define BK_GROUPS_WORTHWHILE 8

enum {
	BK_GROUP_UNTIMED = 1, /* The times of some entries are unknown. */
	/* A ledger has lost entries, or its length may still be corrected. */
	BK_GROUP_DAMAGED = 2,
	BK_GROUP_STEPS = 4, /* bk_order_steps_back() may hold for a ledger. */
};

/* The summary of consecutive closed ledgers. The members are in their stored order. */
struct bk_group {
	int64_t ledgers, entries, length;
	int64_t copies; /* The write quorum, or 0 if the ledgers differ. */
	int64_t flags;
	/* The entries have times from min_ms to outlier_ms or from main_ms to max_ms;
	 * see outliers.h. All four are 0 without entries. */
	int64_t min_ms, outlier_ms, main_ms, max_ms;
};

enum {
	/* The last earlier ledger with entries is known. */
	BK_ORDER_KNOWN = 1,
	BK_ORDER_LINE_TIMES = 2, /* That ledger has line times. */
	BK_ORDER_ASCENDS = 4, /* The times have ascended since that ledger. */
};

/* What earlier ledgers contribute to bk_order_steps_back(). */
struct bk_order {
	int64_t flags;
	int64_t max_ms; /* That ledger's highest time, or 0 if unknown. */
};

/* The value of the key. The members are in their stored order. */
struct bk_earlier {
	int64_t version;
	/* The position of the ledger that has the key, and its predecessor's id. */
	int64_t position, previous_id;
	struct bk_order order;
	int64_t ngroups;
	struct bk_group groups[BK_GROUPS_MAX]; /* The oldest comes first. */
};

/* Return whether line times may step back at the ledger `m`, which follows those that
 * *o describes. Then add the ledger to *o. */
bool bk_order_steps_back(struct bk_order *o, const struct bk_ledger_meta *m);
/* Summarize one ledger. */
void bk_group_init(struct bk_group *g, const struct bk_ledger_meta *m);
/* Store the key in `next`, which will be appended to the log `at` after the ledger
 * `previous`. A failure only makes readers slower. */
void bk_earlier_set(struct bk_ledger_meta *next,
    const struct bk_chain_snapshot *at, const struct bk_ledger_meta *previous);

/* A pass over some ledgers of a log, from the newest to the oldest. */
struct bk_group_walk {
	const struct bk_tree *tree;
	/* The ledgers with an index below this remain to be handled. */
	size_t left;
	struct bk_named_log_ledger (*ledger_at)(void *arg, size_t i);
	/* Gets each ledger that no accepted group covers. */
	bk_visit_fn *visit;
	/* Returns whether the group can replace the ledgers from `first` up to `end`. A group
	 * that begins before the index 0 has more ledgers than those. If this is NULL, all
	 * ledgers are visited. */
	bool (*accepts)(void *arg, const struct bk_group *g, size_t first,
	    size_t end);
	void *arg;
	/* During visit(), the ledger's key. It has no groups if it is missing or unusable. */
	struct bk_earlier earlier;
};

/*
 * Run the pass, blocking. If visit() fails, the pass ends with that ledger unhandled.
 *
 * A group may cover a ledger that has since been deleted, has lost entries or has gained
 * copies. Its times remain bounds, but for anything else the caller must rule that out.
 */
enum bk_status bk_group_walk_run(struct bk_group_walk *w);

#endif
