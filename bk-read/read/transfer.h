/* transfer.h - passes the entries of one read to the later stages, at their pace. */
#ifndef READ_TRANSFER_H
#define READ_TRANSFER_H

#include "bk-read/read/reading.h"

struct transfer {
	struct reading *r;
	struct bk_walk *walk;
	enum offer (*offer)(void *arg, const struct bk_read_entry *e);
	void *arg;
};

/* Implements read() of struct bk_walk_ops. It ends early at a refused entry. */
enum bk_status transfer_run(struct transfer *t, int64_t last,
    struct bk_read_options *options);
/* Encloses each read, including those that only choose the entries. */
void transfer_announce(struct reading *r, const struct bk_walk *w, bool begins);

#endif
