/* tally.h - counts or summarizes entries by interval and by the output of -o. */
#ifndef READ_TALLY_H
#define READ_TALLY_H

#include "bk-read/fields/key_survey.h"
#include "bk-read/match/string_table.h"
#include "bk-read/print/output.h"
#include "bk-read/print/stats.h"
#include "bk-read/run/run.h"

struct tally {
	struct run *run;
	/* A key is the start of an interval as an int64_t, followed by a value. With --stats,
	 * an item's counter is the index of its row in `stats`, plus 1. */
	struct string_table counts;
	struct stats stats;
	struct key_survey *stats_key; /* Reveals a misspelled key of --stats. */
	struct key_sighting
	    sighting; /* In a part, it covers all output keys. */
	struct bk_buf key;
	struct string_item *last; /* The item that was counted last, or NULL. */
	int64_t start, end;       /* The interval of that item. */
	/* Empty intervals get rows from the time `from` up to but excluding `to`. */
	int64_t from, to;
	int64_t untimed; /* The number of entries that are in no interval. */
	/* A part belongs to a search thread. It has no limits, and reports nothing. */
	bool is_part, has_failed;
};

struct tally_row {
	int64_t start, count; /* `start` is 0 without --every. */
	struct bk_bytes value;
	const struct summary *summary; /* It is empty without --stats. */
};

/* Exits with a usage error if the period has too many intervals. */
void tally_init(struct tally *t, struct run *run);
void tally_init_part(struct tally *t, struct run *run);
void tally_fini(struct tally *t); /* Accepts a zeroed tally. */
/* Counts an entry, or returns false if --journal hides it. Stops the run at a limit. */
bool tally_add(struct tally *t, struct output *out,
    const struct bk_read_entry *e, int64_t ledger_id, const char *name,
    int64_t lac);
/* The two steps of tally_add(). The first returns the result of output_render(). */
int tally_render(struct tally *t, struct output *out,
    const struct bk_read_entry *e, int64_t ledger_id, const char *name,
    int64_t lac);
void tally_add_rendered(struct tally *t, const struct output *out,
    const struct bk_read_entry *e);
/* Adds a part to the total. Returns false if its entries must be added singly instead. */
bool tally_join(struct tally *t, const struct tally *part);
/* Returns about how many bytes the rows take. */
size_t tally_size(const struct tally *t);
/* Ends the counting. Returns false if the result is incomplete because of a limit. */
bool tally_finish(struct tally *t);
/* Calls `visit` for each row of a finished tally in order, until it returns false. Returns
 * whether all calls returned true. */
bool tally_visit(const struct tally *t,
    bool (*visit)(void *arg, const struct tally_row *row), void *arg);

#endif
