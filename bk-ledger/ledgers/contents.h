/*
 * contents.h - finds out what the ledgers of a named log hold, including the
 * open one. The functions block.
 */
#ifndef LEDGER_CONTENTS_H
#define LEDGER_CONTENTS_H

#include "bk-ledger/common/ledger/ledger_size.h"
#include "client/index/index_format.h"
#include "client/name/named_log.h"
#include "connect/runtime.h"
#include "meta/chain/index_nodes.h"

struct log_part {
	struct bk_named_log_ledger ledger;
	/* BK_ENOLEDGER if the ledger has been deleted, BK_ENOENTRY if it has
	 * expired since a backup, or why its size is unknown. */
	enum bk_status status;
	struct ledger_size size;
	/* The size and the times come from the ledger's note. */
	bool is_parked;
	/* See BK_GAPS_KEY. Only CONTENTS_EACH is sure to set this. */
	bool has_gaps;
	/* The times of the oldest and newest entry, or BK_TIME_UNKNOWN. */
	int64_t first_ms, last_ms;
	/* The creation time, if the ledger has no summary and its times come from the
	 * writer's clock. Otherwise it is 0. */
	int64_t created_ms;
	bool is_indexable; /* See bk_index_source_init(). */
	struct bk_index_source source;
};

struct log_contents {
	struct bk_chain chain;
	struct log_part *parts;
	size_t n;
	struct bk_index_nodes indexes;
};

enum contents_detail {
	CONTENTS_LIST, /* All ledgers appear empty. */
	/* The first ledger of a group may have the group's totals; the others then appear empty. */
	CONTENTS_TOTALS,
	CONTENTS_INDEXED, /* The same, but the indexed share of each part is exact too. */
	CONTENTS_EACH, /* Each part is exact, but the indexes are not listed. */
};

/* Read what the metadata says. Call contents_fini() even after a failure. */
enum bk_status contents_read(struct bk_runtime *s, const char *name,
    enum contents_detail detail, struct log_contents *c);
void contents_fini(struct log_contents *c);
/* Return whether contents_measure() or contents_times() needs the bookies. */
bool contents_need_bookies(const struct log_contents *c);
/* Ask the bookies for the size of the open ledger, with or without its
 * unconfirmed entries, and whether restored ledgers have expired. The note of a
 * parked ledger may be outdated, so it is trusted only without `unconfirmed`. */
void contents_measure(struct bk_runtime *s, struct log_contents *c,
    bool unconfirmed);
/* Find the lowest and the highest time of the log's entries. Any ledger may have
 * them, because a later ledger can hold older lines. */
void contents_times(struct bk_runtime *s, struct log_contents *c,
    int64_t *first_ms, int64_t *last_ms);

#endif
