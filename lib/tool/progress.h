/*
 * progress.h - shows the progress of a long operation: the amount done, the
 * total, the rate and the estimated time left.
 *
 * On a terminal, one line of standard error appears after a second, is redrawn
 * twice a second and is erased at the end. Log messages appear above it. A
 * narrow terminal gets fewer fields. No line is drawn with -q, if standard
 * error is not a terminal, or if TERM is unset or "dumb". In all cases, SIGUSR1
 * prints the progress as an ordinary line.
 */
#ifndef BK_PROGRESS_H
#define BK_PROGRESS_H

#include "loop/core/loop.h"

/* The current progress. Unknown values are 0. */
struct bk_progress_state {
	/* Number of items (such as entries or ledgers) processed so far, and
	 * the total to process. */
	uint64_t n, total;
	/* The sum of the completed fractions of unfinished items, such as 1.0
	 * for two half-processed ledgers. It is added to `n` to compute the
	 * percentage. */
	double part;
	/* Bytes processed, and the total to process. If known, they are used to
	 * estimate the remaining time. */
	uint64_t bytes, all_bytes;
	bool resting; /* The operation is idle, so the line is hidden. */
};
/* Fills in the current progress before each display. *now starts zeroed. */
typedef void bk_progress_fn(void *arg, struct bk_progress_state *now);

/* A ready-made progress callback for callers that keep their own struct
 * bk_progress_state up to date. It copies that struct from `arg` to *now. */
void bk_progress_copy(void *arg, struct bk_progress_state *now);

/* Describes the operation. The strings are not copied. */
struct bk_progress_work {
	/* Name to display for the object being processed, such as a named
	 * log. */
	const char *target;
	const char *what; /* What is counted, such as "entries stored". */
	bk_progress_fn *look;
	void *arg;
	/* True if the operation writes data to standard output. The progress
	 * line is then drawn only if standard output is a regular file, because
	 * the data could otherwise mix with the line on the terminal. */
	bool prints;
};

/* bk_progress_new() returns NULL when out of memory. The other functions accept
 * NULL and then show nothing. */
struct bk_progress;
struct bk_progress *bk_progress_new(struct bk_loop *loop,
    const struct bk_progress_work *work);
/* Return whether a progress line is drawn. If not, the caller can skip the work
 * of computing totals. */
bool bk_progress_is_visible(const struct bk_progress *p);
/* Erase the progress line before printing other output. It is redrawn later. */
void bk_progress_hide(struct bk_progress *p);
/* Erase the progress line and free p. */
void bk_progress_free(struct bk_progress *p);

#endif
