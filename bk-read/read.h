/*
 * read.h - bk-read's parts: what is asked for, the walk through the ledgers,
 * output, the place of the last run.
 */
#ifndef READ_READ_H
#define READ_READ_H

#include "client/name/name.h"
#include "tool/connect/session.h"
#include "tool/format/printer.h"
#include "tool/report/progress.h"

#include <stdbool.h>
#include <stdint.h>

struct options {
	struct bk_printer printer; /* but for its functions */
	bool follow, for_ever, verify, recover, unconfirmed, wait;
	const char *bookie; /* only this one, or NULL */
	const char *cursor; /* file, or NULL */
	int64_t from, to;   /* entries counted from 0; to INT64_MAX */
	int64_t last;       /* only the last so many; -1: all */
	int64_t count;      /* at most so many; -1: all */
	int64_t wait_for;   /* ns; BK_FOREVER */
	struct bk_password password;
	bool has_password;
	struct bk_seal *seal; /* of --seal, or NULL */
	char **sources;
	int nsources;
};

/* Exits on --help, --version and usage errors. */
void options_parse(struct options *o, int argc, char **argv);

/* One ledger of what is read, oldest first. */
struct place {
	uint64_t position; /* in the chain; 0 for a ledger by id */
	int64_t ledger_id;
};

/* output.c: writes entries to standard output. failed() is called when a write
 * fails or the consumer leaves (EPIPE); output_error() gives the reason. */
struct output;
struct output *output_open(struct bk_loop *loop, const struct options *o,
    void (*drained)(void *arg), void (*failed)(void *arg), void *arg);
/* Whether more may be put before drained(). */
bool output_put(struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac);
/* Offsets in the output stream: the bytes formatted, the bytes written, and a
 * lower bound of the bytes that the consumer has taken from a pipe or socket. */
int64_t output_queued(const struct output *out);
int64_t output_written(const struct output *out);
int64_t output_consumed(const struct output *out);
/* Discards the output after the offset, then blocks until the rest is consumed
 * or the deadline passes. */
void output_end_at(struct output *out, int64_t offset, int64_t deadline);
/* Syncs the output if it is a file. Returns 0, or -1 and sets the error. */
int output_sync(struct output *out);
int output_error(const struct output *out); /* errno value, 0: none */
/* Write all that is left; 0, or an errno value. */
int output_close(struct output *out);

/* cursor.c: where the last run stopped. */
struct cursor {
	enum { CURSOR_NONE, CURSOR_AFTER, CURSOR_START } kind;
	/* AFTER: a ledger id and the last entry that was consumed.
	 * START: a chain id and the position of the next ledger to read. */
	int64_t id, index;
	/* At the end of a closed ledger: the chain id and the position
	 * of the following ledger. Otherwise both are 0. */
	int64_t chain, successor;
};
/* The entry id that stands for the lost end of a ledger, once it is reported. */
#define LOST_END_ENTRY (INT64_MAX - 1)
/* The place of this source in the file; a file that is not there is fine. 0,
 * or an exit status after saying why. */
int cursor_read(const char *path, const char *source, struct cursor *c);
/* Replace the file. 0, or an exit status after saying why. */
int cursor_write(const char *path, const char *source, const struct cursor *c);

/* Everything a run shares. */
struct reading {
	const struct options *o;
	struct bk_session *s;
	struct output *out;
	struct bk_progress *progress;
	const char *source;
	const char *name; /* the source's, or NULL: a ledger by id */
	struct bk_name_reader *chain;
	struct bk_reader *reader; /* of the ledger being read */
	int64_t ledger_id;        /* its id */
	int64_t left;             /* of --count; -1: no limit */
	int64_t next;             /* next entry of the ledger */
	int64_t nread, nbytes;    /* entries put out, and their bytes */
	int64_t ntotal;           /* how many there will be; 0: not known */
	struct checkpoint *checkpoint; /* NULL: no cursor is saved */
	struct cursor at;   /* the position after the queued output */
	bool caught_up;     /* all available entries are queued */
	bool complete;      /* the last source has been read */
	bool following;     /* a ledger was opened, and more is wanted */
	int64_t away_since; /* its bookies; 0: they answer */
	bool revived;       /* local bookies were started again */
	bool retried;       /* the last request timed out and was retried */
	bool gap;           /* entries are gone: exit 1 in the end */
	bool stop;          /* enough, or output failed */
	bool waiting;       /* for the turn's answer */
	bool over;          /* answers that still come are not wanted */
	enum bk_status status;
};

/* Read one source to its end. The exit status. */
int walk_source(struct reading *r, const char *source);
/* Wait for r->waiting to end; the status. */
enum bk_status reading_wait(struct reading *r);
/* Like reading_wait(), but returns BK_ECANCELED once reading is stopped. */
enum bk_status reading_wait_or_stop(struct reading *r);
void reading_done(void *arg, enum bk_status status);
/* Runs the event loop for up to ns nanoseconds. */
void reading_pause(struct reading *r, int64_t ns);
/* Ends the reading of all sources. */
void reading_stop(struct reading *r);
/* Open the reader of a ledger into r->reader, local bookies revived once. */
enum bk_status reading_open(struct reading *r, int64_t ledger_id);
void reading_close(struct reading *r);
/* Whether to repeat a request that failed with this status. May start local
 * bookies or pause first. */
bool reading_retry(struct reading *r, enum bk_status status);
/* The place at a position of the name's chain, or the first after it; ENOENTRY
 * when there is none. */
enum bk_status reading_place(struct reading *r, uint64_t position,
    struct place *place);

/* entries.c: reads r->reader from entry r->next to last. */
enum bk_status read_to(struct reading *r, int64_t last);
/* Reads up to limit or the end of the ledger; a follower waits for either. */
enum bk_status read_ledger(struct reading *r, int64_t limit);
/* Returns BK_OK if a bookie has this entry of r->reader, confirmed or not. */
enum bk_status reading_probe(struct reading *r, int64_t entry);
/* Finds the last entry of r->reader that may be printed now. After an error,
 * *last is the last entry known to exist. */
enum bk_status reading_last(struct reading *r, int64_t *last);
/* Whether r->reader's ledger was closed without knowing its real end. */
bool reading_end_lost(const struct reading *r);
/* Reports a lost end, unless the cursor has already passed it. */
void report_lost_end(struct reading *r);
/* Reports entries above the LAC of a ledger that a restore has reopened. */
void report_restored_end(struct reading *r);

/* begin.c: the ledgers of a source as they are now, and where to begin. */
struct places {
	struct place *items; /* to be freed, also after an error */
	size_t n, cap;
	int64_t last_size; /* entries of the last ledger; -1: unknown */
};
struct begin {
	size_t place;    /* index of the first ledger to open */
	int64_t entry;   /* first entry to read in that ledger */
	int64_t counted; /* entries of the source before that ledger */
	int64_t from;    /* entries of the source to skip */
};
enum bk_status places_list(struct reading *r, struct places *p);
/* Fixes the end of the source and finds the start: after the cursor if there is
 * one, else at the last `last` entries, or, if that is -1, as --range says. */
enum bk_status places_begin(struct reading *r, struct places *p,
    const struct cursor *at, int64_t last, struct begin *b);
/* How many entries there are to be read from there; 0: not known. */
int64_t places_count(struct reading *r, const struct places *p,
    const struct begin *b);

/* checkpoint.c: saves the cursor periodically and on HUP, INT and TERM. */
struct checkpoint *checkpoint_new(struct reading *r);
void checkpoint_free(struct checkpoint *c);
/* Records the position reached by the output queued so far. c may be NULL. */
void checkpoint_advance(struct checkpoint *c, struct cursor cursor);
/* Saves the last consumed position now. Returns an exit status. */
int checkpoint_save(struct checkpoint *c);
/* Like checkpoint_save(), but first waits for the output to be consumed. */
int checkpoint_finish(struct checkpoint *c);

/* verify.c: all replicas of entries first to last, compared. 0, 1 when there
 * is a difference, or an exit status after saying why. */
int verify_entries(struct reading *r, int64_t first, int64_t last);

#endif
