/* follow_impl.h - the declarations that the parts of follow.h share. */
#ifndef ADD_FOLLOW_IMPL_H
#define ADD_FOLLOW_IMPL_H

#include "bk-add/bk-ship/follow/follow.h"
#include "bk-add/bk-ship/history/history.h"
#include "bk-add/writer/rules/line_rules.h"
#include "format/split/line_dater.h"

/* The pause after a failure to read a file or the log. */
#define ERROR_PAUSE (2 * BK_SECOND)

/* The state that is needed only while a generation is being read. */
struct reader {
	struct generation *g;
	struct bk_splitter *splitter;
	int64_t offset;     /* Where the next read starts. */
	int64_t next_entry; /* Where the splitter's next entry starts. */
	bool has_delim;     /* True if a delimiter precedes that. */
	int64_t kept_end; /* The end of the last entry that was not omitted. */
	/* The entries that have passed the rules, but are not returned yet; see follow_ahead.c. */
	struct bk_split_entry *ahead;
	size_t first_ahead, nahead;
	/* The end of the last entry from follow_next(). */
	int64_t returned_end;
	/* The offset at which to give the other generations a turn. */
	int64_t limit;
	bool contested; /* True if one of them was waiting at the last limit. */
	bool ended;     /* True if nothing more may be read. */
	bool awaits_record_end;
	/* While a hole at `offset` is being skipped, this is the offset that was
	 * reached, and otherwise -1. */
	int64_t skipped;
	struct sample stored; /* The last bytes that were stored. */
};

#define GROWTHS_MAX 8

/* A record that a generation had reached the offset `end` at a monotonic time. */
struct growth {
	uint64_t generation;
	int64_t end, time;
};

struct follow {
	const struct options *o;
	struct source source;
	/* The value of source.horizon.shape after the last follow_seek(). */
	uint64_t first_shape;
	struct history *history; /* NULL until follow_set_history(). */
	struct reader *reader;
	/* The state of --line-time and --multiline in the generation `dated_generation`. */
	struct bk_line_dater dater;
	uint64_t dated_generation;
	/* The state of the line rules at `ruled_offset` in the generation `ruled_generation`.
	 * That generation is 0 until the rules have processed a line. */
	struct rules_input rules;
	uint64_t ruled_generation;
	int64_t ruled_offset;
	/* True once follow_inspect() has found a problem. */
	bool has_reported_content;
	bool has_reported_blindness; /* See progress_is_blind(). */
	struct bk_runtime *runtime;
	struct bk_ingest *feed;
	struct bk_event *settled; /* Set while follow_settle() waits. */

	struct bk_fiber *realign;
	int realign_failures;
	int64_t realign_due;
	int64_t ledger_id, entry_id; /* The last entry that was stored. */
	/* The generation that the log's current ledger can continue, or 0, and
	 * the offset at which it does. */
	uint64_t ledger_generation;
	int64_t ledger_offset;
	int64_t ledger_start; /* The offset of the last position. */
	/* The bytes omitted since the last position or entry. */
	int64_t unrecorded;
	/* The newest generation at the last position, and whether it was rotated then. */
	uint64_t recorded_generation;
	bool is_rotation_recorded;
	int64_t renewal_due; /* The monotonic time for a new position, or 0. */

	/* True if the last entry that was returned had no delimiter. */
	bool unterminated;
	/* True if inotify has reported a change since the last refresh. */
	bool notified;
	/* True from a seek until the next line is requested. */
	bool stale;
	bool has_existed;     /* True once a version of the file was known. */
	bool must_record_end; /* See follow_take_record_request(). */
	bool needs_ledger, stopping, complete;
	bool parked; /* True from follow_park() to follow_unpark(). */
	/* True if the pending lines must not linger, because the log is to be released. */
	bool must_drain;
	void (*observer)(void *arg);
	void *observer_arg;
	/* The monotonic time at which a line was last stored. */
	int64_t last_stored;
	uint64_t *stored_lines;             /* See follow_count_lines(). */
	struct growth growths[GROWTHS_MAX]; /* Oldest first. */
	size_t ngrowths;
	int exit;
};

/* The result of an attempt to obtain more input. */
enum outcome { PROGRESS, AT_END, NOT_YET, FAILED };

static inline enum outcome
follow_wait_until(struct follow *f, int64_t due)
{
	watch_schedule(f->source.watch, &f->source.watcher, due);
	return (NOT_YET);
}

static inline bool
follow_is_importing(const struct follow *f)
{
	return (f->history != NULL && !history_is_finished(f->history));
}

/* Return why an older file could not be stored, or NULL. */
static inline const char *
follow_import_error(const struct follow *f)
{
	return (f->history != NULL ? history_error(f->history) : NULL);
}

/* follow_backlog.c */

/* Remember the present sizes of the files that have unstored lines. */
void follow_note_growth(struct follow *f);

/* follow_choose.c */

/* Return whether all that is left of `g` is a line without a delimiter. */
bool follow_has_fragment(const struct follow *f, const struct generation *g);
bool follow_has_successor(const struct source *s, const struct generation *g,
    bool unread);
/* Return the monotonic time from which a last line without a delimiter counts as
 * complete, or BK_FOREVER. */
int64_t follow_fragment_due(const struct follow *f, const struct generation *g);
/* Set *next to the generation to read and return PROGRESS, if there is one. */
enum outcome follow_choose(struct follow *f, struct generation **next);
/* Like follow_choose(), but ignore the imported files. */
enum outcome follow_choose_in_source(struct follow *f,
    struct generation **next);
/* Postpone the next return to `g`. */
void follow_postpone(struct generation *g);

/* follow_inspect.c */

/* Warn about the content of a new log's file, which is about to be read from `offset` on. */
void follow_inspect(struct follow *f, struct generation *g, int64_t offset);

/* follow_read.c */

enum outcome follow_fail(struct follow *f, int status);
bool follow_is_drained(const struct follow *f);
void follow_mark_stored(struct follow *f);
void follow_close_reader(struct follow *f);
/* Read the bytes before the stored offset of `g`, and move that offset past the
 * delimiter of the last entry, or past a hole. Return false if the file has changed. */
bool follow_read_stored(struct follow *f, struct generation *g,
    struct sample *stored);
/* Get the record that waits for more lines at the end of the file, if there is one. */
bool follow_last_record(struct follow *f, struct bk_split_entry *cut);
/* Move the position past the omitted lines that follow the last entry, which must be stored.
 * The log learns of that with the next entry or ledger. */
void follow_pass_omitted(struct follow *f);
enum outcome follow_obtain_more(struct follow *f);

/* follow_renew.c */

/* Note that the log has the position `p`, or the present one if `p` is NULL. */
void follow_note_position(struct follow *f, const struct position *p);

/* follow_report.c */

/* Report what remains when there is nothing more to read. */
void follow_report_rest(struct follow *f);

/* follow_rules.c */

/* Prepare a new reader for --omit and --mask. */
void follow_prepare_rules(struct follow *f);
/* Locate and mask the splitter's next entry. Return false if it is omitted. */
bool follow_apply_rules(struct follow *f, struct bk_split_entry *cut);

/* follow_ahead.c */

/* Take the next entry that follow_offer() has left over. Return false if there is none. */
bool follow_take_ahead(struct follow *f, struct bk_split_entry *cut);

/* follow_recall.c */

/* Show some of the stored lines to the splitter of a run's first reader. */
void follow_recall_records(struct follow *f);
/* Pass the last stored lines to a new reader's splitter, whose input may begin inside a trace. */
void follow_recall_trace(struct follow *f);

/* Return the offset in the file that follows an entry and its delimiter. */
static inline int64_t
follow_end_of(const struct follow *f, const struct bk_split_entry *cut)
{
	size_t delim_len = cut->ended ? f->source.framing->delim_len : 0;

	return (cut->file_offset + (int64_t)(cut->payload.len + delim_len));
}

#endif
