/*
 * read.h - the state and internal interfaces of bk-read.
 *
 * A source is an operand: a named log or a single ledger. bk-read handles one
 * source at a time and walks through its ledgers in order. The code is
 * sequential; each step starts a request and runs the event loop until it
 * completes. LAC stands for last add confirmed, the last entry that is safe to
 * read.
 */
#ifndef READ_READ_H
#define READ_READ_H

#include "client/name/named_log.h"
#include "tool/connect/await.h"
#include "tool/connect/session.h"
#include "tool/format/printer.h"
#include "tool/report/progress.h"

#include <stdbool.h>
#include <stdint.h>

struct options {
	struct bk_printer printer; /* output.c sets the callbacks. */
	bool follow, follow_name, verify, recover, unconfirmed, wait;
	const char *bookie; /* Read only from this bookie, unless NULL. */
	const char *cursor; /* Path of the cursor file, or NULL. */
	int64_t from, to;   /* Entry range; defaults to 0 and INT64_MAX. */
	int64_t last;       /* Read only this many final entries, or -1. */
	int64_t count;      /* Maximum number of entries, or -1. */
	int64_t wait_for;   /* Limit of --wait in ns, or BK_FOREVER. */
	struct bk_password password;
	bool has_password;
	struct bk_keyring *keyring; /* Decryption keys from --seal, or NULL. */
	char **sources;
	int nsources;
};

/* Exits on --help, --version and usage errors. */
void options_parse(struct options *o, int argc, char **argv);

/* One ledger of a source. */
struct source_ledger {
	uint64_t position; /* Position in the named log; 0 for a ledger id. */
	int64_t ledger_id;
};

/* output.c: writes entries to standard output. failed() is called when a write
 * fails or the consumer leaves (EPIPE); output_error() gives the reason. */
struct output;
struct output *output_open(struct bk_loop *loop, const struct options *o,
    void (*drained)(void *arg), void (*failed)(void *arg), void *arg);
/* Queue an entry. Returns false if the caller must pause until drained(). */
bool output_put(struct output *out, const struct bk_read_entry *e,
    int64_t ledger_id, const char *name, int64_t lac);
/* Offsets in the output stream: the bytes formatted, the bytes written, and a
 * lower bound of the bytes that the consumer has taken from a pipe or
 * socket. */
int64_t output_queued(const struct output *out);
int64_t output_written(const struct output *out);
int64_t output_consumed(const struct output *out);
/* Discards the output after the offset, then blocks until the rest is consumed
 * or the deadline passes. */
void output_end_at(struct output *out, int64_t offset, int64_t deadline);
/* Syncs the output if it is a file. Returns 0, or -1 and sets the error. */
int output_sync(struct output *out);
int output_error(const struct output *out); /* An errno value, or 0. */
/* Writes the remaining output and frees out. Returns 0 or an errno value. */
int output_close(struct output *out);

/* cursor.c: the saved position at which the next run resumes. */
struct cursor {
	enum { CURSOR_NONE, CURSOR_AFTER, CURSOR_START, CURSOR_ORIGIN } kind;
	/* AFTER: a ledger id and the last entry that was consumed.
	 * START: a chain id and the position of the next ledger to read.
	 * ORIGIN: the first entry to read does not exist yet, so -n and --range
	 * still apply. The chain id and the position of the oldest ledger serve
	 * only to detect truncation. */
	int64_t id, index;
	/* At the end of a closed ledger: the chain id and the position
	 * of the following ledger. Otherwise both are 0. */
	int64_t chain, successor;
};
/* The chain id in the CURSOR_ORIGIN of a source that did not exist. */
#define ANY_CHAIN INT64_MAX
/* The entry id that stands for the lost end of a ledger, once it is
 * reported. */
#define LOST_END_ENTRY (INT64_MAX - 1)
/* Reads the position of a source; a missing file means CURSOR_NONE. Both this
 * and cursor_write() report errors and return an exit status. */
int cursor_read(const char *path, const char *source, struct cursor *c);
/* Atomically replaces the position of a source and keeps the other sources. */
int cursor_write(const char *path, const char *source, const struct cursor *c);

/* The state of one run of bk-read. */
struct reading {
	const struct options *o;
	struct bk_session *s;
	struct output *out;
	struct bk_progress *progress;
	const char *source;
	const char *name; /* The log name, or NULL for a ledger id. */
	struct bk_named_log_reader *chain;
	struct bk_reader *reader; /* Reader of the current ledger. */
	int64_t ledger_id;        /* Id of the current ledger. */
	int64_t left;             /* Entries left until --count, or -1. */
	int64_t next;             /* Next entry id in the current ledger. */
	int64_t nread, nbytes;    /* Entries and payload bytes output. */
	int64_t ntotal;           /* Expected entry count, or 0 if unknown. */
	struct checkpoint *checkpoint; /* NULL if no cursor is saved. */
	struct cursor at; /* The position after the queued output. */
	bool caught_up;   /* All available entries are queued. */
	bool complete;    /* The last source has been read. */
	bool following;   /* -f or -F is set and a ledger was opened. */
	int64_t unreachable_since; /* Start of a bookie outage, or 0. */
	bool restarted_bookies;    /* Local bookies have been restarted once. */
	bool retried;         /* The last request timed out and was retried. */
	bool gap;             /* Entries were missing, so exit with status 1. */
	bool stop;            /* --count was reached, or the output failed. */
	struct bk_await wait; /* The pending request. */
};

/* walk.c: reads one source to its end and returns an exit status. */
int walk_source(struct reading *r, const char *source);
/* Saves the starting position of a source that --count left unread, unless the
 * cursor file already has one. Returns an exit status. */
int save_unread_source(struct reading *r, const char *source);
/* Runs the loop until reading_done() is called, and returns that status. */
enum bk_status reading_wait(struct reading *r);
/* Like reading_wait(), but returns BK_ECANCELED once reading is stopped. */
enum bk_status reading_wait_or_stop(struct reading *r);
void reading_done(void *arg, enum bk_status status);
/* Ends the reading of all sources. */
void reading_stop(struct reading *r);
/* Opens a ledger as r->reader, retrying as reading_retry() allows. */
enum bk_status reading_open(struct reading *r, int64_t ledger_id);
void reading_close(struct reading *r);
/* Whether to repeat a request that failed with this status. May start local
 * bookies or pause first. */
bool reading_retry(struct reading *r, enum bk_status status);
/* Finds the first ledger of the named log at or after a position. Returns
 * BK_ENOENTRY if there is none. */
enum bk_status reading_ledger_at(struct reading *r, uint64_t position,
    struct source_ledger *ledger);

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

/* start.c: the current ledgers of a source, and where reading starts. */
struct ledger_list {
	struct source_ledger
	    *items; /* The caller frees this, even after an error. */
	size_t n;
	int64_t last_size; /* Entries in the last ledger, or -1 if unknown. */
};
struct start {
	size_t ledger;   /* Index of the first ledger to open. */
	int64_t entry;   /* First entry to read in that ledger. */
	int64_t counted; /* Entries of the source before that ledger. */
	int64_t from;    /* Entries of the source to skip. */
};
enum bk_status list_ledgers(struct reading *r, struct ledger_list *p);
/* Determines where the source ends and where reading starts. Reading starts
 * after the cursor if there is one. Otherwise it starts `last` entries before
 * the end or, if last is -1, at the start of --range. */
enum bk_status find_start(struct reading *r, struct ledger_list *p,
    const struct cursor *at, int64_t last, struct start *b);
/* Finds the position that -n or --range selects for a source with no cursor. */
enum bk_status find_first_position(struct reading *r,
    const struct ledger_list *p, struct cursor *at);
/* Returns the number of entries that will be read from b on, or 0 if
 * unknown. */
int64_t count_remaining(struct reading *r, const struct ledger_list *p,
    const struct start *b);

/* checkpoint.c: saves the cursor periodically and on HUP, INT and TERM. */
struct checkpoint *checkpoint_new(struct reading *r);
void checkpoint_free(struct checkpoint *c);
/* Records the position reached by the output queued so far. c may be NULL. */
void checkpoint_advance(struct checkpoint *c, struct cursor cursor);
/* Saves the last consumed position now. Returns an exit status. */
int checkpoint_save(struct checkpoint *c);
/* Like checkpoint_save(), but first waits for the output to be consumed. */
int checkpoint_finish(struct checkpoint *c);

/* verify.c: compares all replicas of entries first to last and logs any fault.
 * Returns 0, 1 if a replica is faulty, or another exit status after an
 * error. */
int verify_entries(struct reading *r, int64_t first, int64_t last);

#endif
