/*
 * progress.h - long work shows itself: how much is done, of how much, how fast,
 * and how long it takes yet.
 *
 * On a terminal that is one line of standard error, drawn again twice a second
 * once the work takes longer than one, and gone at the end; what is logged
 * meanwhile stands above it. A narrow terminal gets the most telling parts.
 * Nothing is drawn with -q, where standard error is no terminal, or where TERM
 * tells that it cannot take a line back. USR1 prints the same as a line of its
 * own, there and everywhere.
 */
#ifndef BK_PROGRESS_H
#define BK_PROGRESS_H

#include "loop/core/loop.h"

/* How it stands; what is not known is 0. */
struct bk_progress_now {
	uint64_t n, total;         /* items done, of so many */
	double part;               /* of those under way, in items */
	uint64_t bytes, all_bytes; /* done, of so many: tells better how long */
	bool resting; /* it has caught up with what comes: nothing is drawn */
};
/* Called whenever it is shown; now is zeroed. */
typedef void bk_progress_fn(void *arg, struct bk_progress_now *now);

/* For who keeps a struct bk_progress_now up to date: look, and its arg. */
void bk_progress_copy(void *arg, struct bk_progress_now *now);

/* Texts are kept by reference. */
struct bk_progress_work {
	const char *target; /* whose work it is: "numbers" */
	const char *what;   /* "entries stored" */
	bk_progress_fn *look;
	void *arg;
	/* Data go to standard output all the time: nothing is drawn unless that
	 * is a file, since they may meet the line on the same terminal. */
	bool prints;
};

/* NULL when out of memory, which is fine: nothing is shown. */
struct bk_progress;
struct bk_progress *bk_progress_new(struct bk_loop *loop,
    const struct bk_progress_work *work);
/* Whether a line is drawn, so that finding out more is worth while. */
bool bk_progress_is_seen(const struct bk_progress *p);
/* Make room for what is about to be printed; the line is drawn again later. */
void bk_progress_hide(struct bk_progress *p);
/* Clears the line. */
void bk_progress_free(struct bk_progress *p);

#endif
