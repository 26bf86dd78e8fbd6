/*
 * parts.h - divides a log whose times step back, for --merge.
 *
 * Older files may be imported after newer ones. Each series of ledgers with
 * ascending times then becomes a source of its own, so that the merge sorts them.
 */
#ifndef READ_PARTS_H
#define READ_PARTS_H

#include "bk-read/select/selection.h"

bool parts_are_possible(const struct options *o);
/* Starts a source for each part after that of ledger `first`, and lowers p->end. */
enum bk_status parts_split_off(struct selection *s, struct bk_log_ranges *p,
    size_t first);

#endif
