/*
 * run.h - what the stages of bk-read share.
 *
 * A source is a named log or a single ledger. Each source has a pipeline, whose
 * stages are the folders select, read, filter, merge and print. A stage contains
 * the state of the next one, and passes entries and cursor positions to it.
 *
 * With -f, -F or --merge, all sources are read at once, each in its own fiber.
 * Otherwise they are read one by one.
 */
#ifndef READ_RUN_H
#define READ_RUN_H

#include "bk-read/conf/options.h"
#include "bk-read/fields/key_survey.h"
#include "bk-read/index/index_search.h"
#include "bk-read/run/cursor.h"
#include "connect/runtime.h"
#include "tool/progress.h"

struct source {
	struct run *run;
	const char *name; /* The operand, or the name that --match has found. */
	const char *log;  /* The log's name, or NULL for a single ledger. */
	bool is_matched;  /* The log was selected by --match. */
	size_t index;     /* The place in the order of the sources. */
	/* Orders the parts of a log, which share their index. It is 0 for the first. */
	uint64_t part;
	/* The reader that is delivering entries, or NULL, and its ledger. */
	struct bk_reader *reader;
	int64_t ledger_id;
	struct bk_event wake; /* Makes source_suspend() return. */
	STAILQ_ENTRY(source) link;
};

struct run {
	const struct options *o;
	struct bk_runtime *s;
	struct bk_progress *progress;
	struct bk_sieve *sieve; /* Searches or counts entries, or is NULL. */
	/* Looks for the keys of -o in the selected entries, or is NULL. */
	struct key_survey *format_keys;
	/* The scouts of all sources, and their entries; see scouts.c. */
	size_t nscouts;
	int64_t scouted;
	struct epoch_cache epoch_cache; /* It is not used with -f or -F. */
	size_t early_readers; /* They read indexes of logs before their turn. */
	struct cursor_file cursors;
	STAILQ_HEAD(, source) sources;
	size_t n;          /* Number of logs and ledgers to read. */
	size_t concurrent; /* Number of those that are read at once. */
	/* How many more entries --count allows, or -1 for no limit. */
	int64_t left;
	int64_t nread, nbytes; /* Entries and payload bytes output. */
	/* Number of entries that this run expects to print or search, for the
	 * progress display, or 0 if unknown. */
	int64_t ntotal;
	int status; /* Exit status of the last failure. */
	/* True once the warning about entries without a timestamp was logged,
	 * so that it is not repeated. */
	bool warned_untimed;
	int64_t search_began; /* When the first log was searched, or 0. */
	bool suggested_index;
	bool gap; /* Entries were missing, so exit with status 1. */
	/* True once run_stop() has told all sources to stop reading. */
	bool stop;
};

/* Makes `status` the exit status. A `status` of 0 does not erase an earlier failure. */
void run_record_status(struct run *run, int status);
/* Stops reading, and skips any remaining operands. */
void run_stop(struct run *run);
/* Returns whether a stop at --count would make the rows of a tally look like the top ones. */
bool run_count_distorts_tally(const struct run *run);

/* Adds a source to those that run_stop() wakes. The name is not copied. */
void source_init(struct source *source, struct run *run, const char *name);
/* Blocks until source->wake is signalled or `duration` ns have passed. It may return
 * early, so the caller must check its condition again. */
void source_suspend(struct source *source, int64_t duration);
/* Continues the read that a stage has paused. */
void source_resume(struct source *source);

/* Returns how many bytes each source may read ahead. */
size_t run_read_ahead(const struct run *run);

#endif
