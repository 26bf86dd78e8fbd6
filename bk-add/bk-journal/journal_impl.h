/*
 * journal_impl.h - the state and the steps of the reader of the journal.
 *
 * A round updates the outline of the journal, checks that the journal still has the
 * position's entry, and reads the boots that boots.h has planned. -F starts another
 * round whenever the files change. A step that returns BK_INPUT_ITEM has made progress.
 */
#ifndef ADD_JOURNAL_IMPL_H
#define ADD_JOURNAL_IMPL_H

#include "base/os/clock.h"
#include "bk-add/bk-journal/boots.h"
#include "bk-add/bk-journal/cursor.h"
#include "bk-add/bk-journal/cut_streams.h"
#include "bk-add/bk-journal/files.h"
#include "bk-add/bk-journal/journal.h"
#include "bk-add/bk-journal/read/merge.h"
#include "bk-add/bk-journal/read/tail.h"
#include "format/split/line_dater.h"

/* How often -F examines the known files, and how often journalctl looks for others. */
#define POLL_TIME (200 * BK_MS)
#define LIST_TIME (10 * BK_SECOND)

struct journal {
	const struct options *o;
	struct bk_runtime *s;
	struct bk_ingest *feed;
	struct bk_line_dater dater;
	struct bk_entry_time time; /* The time of the current entry. */
	/* Resumes reading after an acknowledgement, and at the end of a round. */
	struct bk_timer *wake;
	struct last_ledger last; /* What the latest search saw. */
	struct journal_progress progress;

	void (*roll)(void *arg);
	void *roll_arg;
	/* True if the position has moved since it was recorded. */
	bool is_unsaved;
	/* The fingerprint of the outline at the last checkpoint. */
	uint64_t saved_fingerprint;

	enum {
		MUST_PLAN,
		PLANNING,
		MUST_START,
		READING,
		MUST_END,
		IDLE,
		COMPLETE
	} state;
	struct bk_fiber *planner;
	struct outline outline;
	struct boots boots;
	struct journal_files files;
	size_t boot; /* The index of the boot that is being read. */
	/* The last entry of the last boot that was read to its end. */
	struct stamp reached;
	bool is_settled; /* True if two rounds have ended at that entry. */
	struct stamp previous; /* The last entry of a followed stream. */
	int64_t next_poll, next_list;

	struct journalctl child;
	struct filter filter;
	struct merge merge;
	struct tail tail;
	bool reads_tail; /* True while `tail` supplies deleted entries. */
	struct skipper skipper;
	struct stamp omitted; /* The latest entry that --omit has dropped. */
	/* True if no entry was read after it, and the position is still before it. */
	bool ends_omitted;
	/* True if the position has passed such an entry since the last checkpoint. */
	bool has_passed_omitted;
	/* The newest entry whose size is in progress.omitted, or in an earlier gap. */
	struct stamp counted;
	struct cut_streams cuts;
	enum {
		CUTS_UNKNOWN,
		/* `cuts` still lacks the entries that have the position's time. */
		CUTS_RECALLED,
		CUTS_CURRENT
	} cuts_state;
	struct bk_buf unmasked; /* A copy of the entry that is being masked. */
	/* The process whose next line is being stored, or NULL. */
	struct journalctl *source;
	size_t returned; /* Bytes of its output that are in the last item. */

	/* True once an entry of this boot has been returned in this round. */
	bool has_entered;
	/* A warning is due if the journal lacks the position's entry, or if the position
	 * has been rewound for that reason. */
	bool is_lost, has_rewound;
	/* True if -F has read the position's file after it was archived, and has kept
	 * up since. The deletion of that file is then no loss. */
	bool may_vanish;
	/* True once reading has reached the position. A stream then follows without a
	 * gap. */
	bool has_streamed;
	/* True once a ledger was described since the search. */
	bool has_ledger;
	bool in_parts; /* True until the last part has been returned. */
	/* True once the backlog since the search has been read. */
	bool has_caught_up;
	/* True if the last step could not continue without an acknowledgement. */
	bool is_blocked;
	bool draining, needs_ledger, stopping, has_reported_loss;
	unsigned warned; /* A bit for each limit that a warning has named. */
	const char *input_error; /* See journal_input_error(). */
};

/* Return whether stream.c reads the journal, instead of merge.c. */
static inline bool
journal_is_streamed(const struct journal *j)
{
	return (j->outline.is_opaque || j->outline.has_several_machines);
}

/* Return whether all boots are read at once, because they may overlap. */
static inline bool
journal_mixes_boots(const struct journal *j)
{
	return (j->outline.has_several_machines ||
	    (j->outline.is_opaque && j->o->journal->operands.merges));
}

/* Return whether all entries are stored. If not, resume when they are. */
bool journal_is_drained(struct journal *j);
/* Advance `at` past the `n` oldest pending entries, which must not be parts. */
void journal_pass_pending(const struct journal *j, size_t n,
    struct bk_journal_position *at);

/* At the end of a boot whose entries are not stored yet, read its newer entries if the
 * pending ones may linger. Otherwise wait until they are stored. */
enum bk_input_result read_ahead(struct journal *j);

/* Start to plan a round, once all entries are stored. */
enum bk_input_result plan_start(struct journal *j);
/* Update the outline, and adapt the position to the way in which it is read. This
 * blocks. */
enum bk_status plan_update_outline(struct journal *j);
/* Return the position, for a change. All entries must be stored. */
struct bk_journal_position *plan_move_position(struct journal *j);
/* Record in the position that the boots before the current one are finished. */
void plan_finish_boots(struct journal *j);

/* Find the next entry that is not stored, or the rest of an oversized one. */
enum bk_input_result round_next_line(struct journal *j, struct bk_bytes *line);
/* Record the position in the log if it has moved without a stored entry. */
void round_checkpoint(struct journal *j);

/* Find the lines that are cut at the position, unless they are known. This blocks. */
enum bk_status entry_rules_recall(struct journal *j);
/* Take note of an entry that is at or before the position. */
void entry_rules_skip(struct journal *j, const struct stamp *entry,
    struct bk_bytes line);
/* Count the `size` that an omitted entry would have had in the log. */
void entry_rules_count(struct journal *j, const struct stamp *entry,
    size_t size);
/* Return whether --omit drops the entry `line`. */
bool entry_rules_omit(struct journal *j, const struct stamp *entry,
    struct bk_bytes line);
/* Apply --mask to the next line of `source`, which will be stored and whose start may
 * move. */
void entry_rules_mask(struct journal *j, const struct stamp *entry,
    struct journalctl *source);
/* Move the position to j->omitted, as if it were stored. All entries must be stored. */
void entry_rules_pass_omitted(struct journal *j);

/* Start j->child on the current boot, or end the round. */
enum bk_input_result stream_start(struct journal *j);
/* Get the stamp of the next line of j->child. BK_INPUT_END means that j->state has
 * changed instead. */
enum bk_input_result stream_next(struct journal *j, struct stamp *entry);

#endif
