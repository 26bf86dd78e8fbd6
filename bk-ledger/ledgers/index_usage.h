/* index_usage.h - measures the word indexes of a named log from their metadata. */
#ifndef LEDGER_INDEX_USAGE_H
#define LEDGER_INDEX_USAGE_H

#include "bk-ledger/ledgers/contents.h"

struct index_usage {
	/* The bytes of the log that have an index. The share of a partly indexed
	 * ledger is estimated from its entries. */
	int64_t indexed;
	int64_t size; /* The bytes of one copy of the indexes. */
};

/* This call blocks. */
enum bk_status index_usage_read(struct bk_runtime *s,
    const struct log_contents *c, struct index_usage *usage);

#endif
