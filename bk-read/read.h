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
	struct bk_printer printer; /* Output format; output.c adds callbacks. */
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

/* One ledger of the named log, or the single ledger, that is being read. */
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
/* Byte counts for standard output. output_queued() counts all formatted bytes,
 * and output_written() those written to the descriptor. output_consumed() is a
 * lower bound of the bytes that the consumer has read from a pipe or socket. */
int64_t output_queued(const struct output *out);
int64_t output_written(const struct output *out);
int64_t output_consumed(const struct output *out);
/* Discards the output after the offset, then blocks until the rest is consumed
 * or the deadline passes. */
void output_end_at(struct output *out, int64_t offset, int64_t deadline);
/* Syncs the output if it is a file. Returns 0, or -1 after an error, which
 * output_error() then returns. */
int output_sync(struct output *out);
int output_error(const struct output *out); /* An errno value, or 0. */
/* Writes the remaining output and frees out. Returns 0 or an errno value. */
int output_close(struct output *out);

/* cursor.c: the saved position at which the next run resumes. */
struct cursor {
	enum { CURSOR_NONE, CURSOR_AFTER, CURSOR_START, CURSOR_ORIGIN } kind;
	/*
	 * The meaning of `id` and `index` depends on `kind`:
	 *
	 * - AFTER: a ledger id, and the last entry that was consumed.
	 * - START: the chain id of the named log, and the position of the next
	 *   ledger to read.
	 * - ORIGIN: the chain id, and the position of the oldest ledger. They
	 *   serve only to detect truncation. The first entry to read does not
	 *   exist yet, so -n and --range still apply.
	 */
	int64_t id, index;
	/* If the cursor is at the end of a closed ledger, these are the id of
	 * the named log and the position of its next ledger. Otherwise both are
	 * 0. */
	int64_t chain, successor;
};
/* Placeholder id in a cursor that was saved before its named log existed. It
 * matches any log that is later created under that name. */
#define ANY_CHAIN INT64_MAX
/* Entry id saved in the cursor after reporting that the end of a ledger is
 * lost, so that the next run does not report it again. */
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
	struct cursor at; /* Cursor position after the last queued entry. */
	bool caught_up;   /* All available entries are queued. */
	bool complete;    /* All operands have been read. */
	bool following;   /* -f or -F is set and a ledger was opened. */
	int64_t unreachable_since; /* When bookies became unreachable, or 0. */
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
/* Runs the event loop until reading_done() is called, and returns the status
 * that was passed to it. */
enum bk_status reading_wait(struct reading *r);
/* Like reading_wait(), but returns BK_ECANCELED once reading is stopped. */
enum bk_status reading_wait_or_stop(struct reading *r);
void reading_done(void *arg, enum bk_status status);
/* Ends the reading of all sources. */
void reading_stop(struct reading *r);
/* Opens a ledger as r->reader, retrying as reading_retry() allows. */
enum bk_status reading_open(struct reading *r, int64_t ledger_id);
void reading_close(struct reading *r);
/* Returns whether to repeat a request that failed with this status. Before it
 * returns true, it may pause or restart the local bookies. */
bool reading_retry(struct reading *r, enum bk_status status);
/* Finds the first ledger of the named log at or after a position. Returns
 * BK_ENOENTRY if there is none. */
enum bk_status reading_ledger_at(struct reading *r, uint64_t position,
    struct source_ledger *ledger);

/* entries.c: prints the entries of the current ledger from r->next to
 * `last`. */
enum bk_status read_to(struct reading *r, int64_t last);
/* Reads up to the entry `limit` or the end of the ledger. With -f or -F, waits
 * for new entries until one of the two is reached. */
enum bk_status read_ledger(struct reading *r, int64_t limit);
/* Returns BK_OK if a bookie has this entry of r->reader, confirmed or not. */
enum bk_status reading_probe(struct reading *r, int64_t entry);
/* Finds the last entry of r->reader that may be printed now. After an error,
 * *last is the last entry known to exist. */
enum bk_status reading_last(struct reading *r, int64_t *last);
/* Returns whether the current ledger was closed with an accepted data loss, so
 * that entries after its recorded end may be lost. */
bool reading_end_lost(const struct reading *r);
/* Reports that entries at the end of the current ledger were given up as lost,
 * unless the cursor shows that an earlier run reported this. */
void report_lost_end(struct reading *r);
/* If the current ledger is open because it was restored from a backup, warns
 * that it may have entries beyond the LAC, which were not printed. */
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
	int64_t counted; /* Number of entries in the preceding ledgers. */
	int64_t from;    /* Number of entries to skip at the log's start. */
};
enum bk_status list_ledgers(struct reading *r, struct ledger_list *p);
/* Determines where the source ends, and sets *b to where reading starts.
 * Reading starts after the cursor `at` if one was saved. Otherwise it starts
 * `last` entries before the end or, if `last` is -1, at the start of
 * --range. */
enum bk_status find_start(struct reading *r, struct ledger_list *p,
    const struct cursor *at, int64_t last, struct start *b);
/* Finds the position that -n or --range selects for a source with no cursor. */
enum bk_status find_first_position(struct reading *r,
    const struct ledger_list *p, struct cursor *at);
/* Returns the number of entries to read from the starting point `b`, or 0 if it
 * is unknown. */
int64_t count_remaining(struct reading *r, const struct ledger_list *p,
    const struct start *b);

/* checkpoint.c: saves the cursor periodically and on HUP, INT and TERM. */
struct checkpoint *checkpoint_new(struct reading *r);
void checkpoint_free(struct checkpoint *c);
/* Queues `cursor` to be saved once the consumer has read all output so far. `c`
 * may be NULL. */
void checkpoint_advance(struct checkpoint *c, struct cursor cursor);
/* Saves the last consumed position now. Returns an exit status. */
int checkpoint_save(struct checkpoint *c);
/* Like checkpoint_save(), but first waits for the output to be consumed. */
int checkpoint_finish(struct checkpoint *c);

/* verify.c: compares all replicas of the entries [first, last] and logs any
 * fault. Returns 0, 1 if a replica is faulty, or another exit status after an
 * error. */
int verify_entries(struct reading *r, int64_t first, int64_t last);

#endif
