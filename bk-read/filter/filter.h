/* filter.h - the stage that decides which of the entries that were read are printed. */
#ifndef READ_FILTER_H
#define READ_FILTER_H

#include "bk-read/merge/merge.h"
#include "bk-read/run/window.h"
#include "client/core/runs.h"

/* The state of one source. */
struct filter {
	const struct options *o;
	struct source *source;
	struct window *window;
	struct cursor at; /* The last position that was passed on. */
	/* With --context, the matches of the current read and their neighbours, whose ids may
	 * lie outside the ledger. */
	struct bk_runs noted;
	struct bk_sieve_total total; /* See filter_total(). */
	struct merge_log merge;
};

/* Drops an entry of the current read, or passes it on. With --context, a match is only
 * noted. */
enum offer filter_offer(struct filter *f, const struct bk_read_entry *e);
/* Returns the receiver of what the search threads count, or NULL if they do not count. */
const struct bk_sieve_total *filter_total(struct filter *f);
/* Passes on a noted entry, except if --omit or --unless excludes it. */
enum offer filter_offer_context(struct filter *f,
    const struct bk_read_entry *e);
/* Makes the next entry begin a group of --context. */
void filter_begin_group(struct filter *f);
/* Passes on a position for the cursor file, if there is one; see print_advance(). */
void filter_advance(struct filter *f, struct cursor cursor, bool save);
/* Moves the cursor past entries that are too old, because the next run ignores --since. */
void filter_pass_old(struct filter *f, struct cursor cursor);
/* Adds the needs of the later stages to the options of a read. */
void filter_prepare_read(struct filter *f, struct bk_read_options *options);
/* These pass on the beginning and the end of each read and each wait; see merge.h. */
void filter_reading(struct filter *f, bool begins);
void filter_waiting(struct filter *f, bool begins);
/* See print_drain(). */
void filter_drain(struct filter *f);

#endif
