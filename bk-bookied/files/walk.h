/*
 * walk.h - iterates over several index files in merged order, returning either
 * all index entries or the newest state of each ledger.
 */
#ifndef BOOKIE_WALK_H
#define BOOKIE_WALK_H

#include "bk-bookied/files/index.h"

struct walk;

/* Create an iterator over the items of type `kind` in `n` index files. `files` must be
 * ordered newest first and must outlive the iterator. */
struct walk *walk_new(struct index *const *files, size_t n,
    enum index_kind kind);
void walk_free(struct walk *w);

/* Read the next item. Return 1, 0 at the end, or -1 with errno set (EBADMSG for
 * damage). Index entries come in the order of index_entry_compare(). The bytes
 * of a state are valid until the next call. */
int walk_entry(struct walk *w, struct index_entry *location);
int walk_state(struct walk *w, struct ledger_state *state,
    struct bk_bytes *encoded);

#endif
