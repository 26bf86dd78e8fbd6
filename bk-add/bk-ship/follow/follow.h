/*
 * follow.h - reads the complete lines of a log file across its rotations, and
 * tracks the position up to which they are stored.
 */
#ifndef ADD_FOLLOW_H
#define ADD_FOLLOW_H

#include "bk-add/bk-ship/follow/ship_options.h"
#include "bk-add/bk-ship/source/source.h"
#include "connect/runtime.h"

struct follow;
struct history;

/* Create a reader for the file o->source, and open that file. `group` is NULL without a
 * selection. */
struct follow *follow_new(struct watch *w, struct source_group *group,
    const struct options *o);
void follow_free(struct follow *f);
/* Make the reader call bk_ingest_resume(feed) whenever there may be more input.
 * `feed` may be NULL, and must have no pending entries. */
void follow_set_feed(struct follow *f, struct bk_ingest *feed);
/* Set the runtime through which a changed file is compared with the log. */
void follow_set_runtime(struct follow *f, struct bk_runtime *s);
/* Make the reader store the files of `h` first. Free the reader before `h`. */
void follow_set_history(struct follow *f, struct history *h);
struct source *follow_source(struct follow *f);

/* Return how a position of another path or host refers to the file. */
enum alias follow_alias(struct follow *f, const struct position *p);
/* If the file is a copy of the start of a generation of `p`, and the log has all its lines,
 * return true. A follow_seek() with `single` then reads nothing. This function blocks, and
 * reports errors in *status. */
bool follow_skip_partial_copy(struct follow *f, const struct position *p,
    enum bk_status *status);
/* See source_may_continue(). */
bool follow_may_continue(const struct follow *f, const struct position *p);
/* Drop all input that is not stored, and continue reading at the position `p`.
 * If `p` is NULL, start at the beginning of the file. Set `single` if the file is
 * a rotated version of the one that `p` describes. Return false after logging an
 * error. */
bool follow_seek(struct follow *f, const struct position *p, bool single);
/* Note the time of the last stored line, which tells the passes of a repeated hour apart. */
void follow_note_stored_time(struct follow *f, int64_t time_ms);
/* Block until all generations are located. Return BK_ESYS after an error was
 * logged. */
enum bk_status follow_settle(struct follow *f);
/* Return whether a first run has stored nothing yet, and a rotation has meanwhile shown how the
 * older files are named. Only another follow_seek() then imports them. */
bool follow_must_start_over(struct follow *f);
/* Return the number of bytes that a run without -F would store now. */
int64_t follow_unstored(struct follow *f);
/* Return what the reader does with the matching file `path`. */
enum fate follow_fate(struct follow *f, const char *path,
    const struct file_info *info);
/* Return whether the file is absent, and no version of it is open or unread, or can
 * grow. */
bool follow_is_gone(const struct follow *f);
/* Return whether a run without -F has no new lines to store, or a selected file is dormant.
 * Call follow_seek() first. */
bool follow_is_idle(struct follow *f);
/* Return whether the stored position needs an update. */
bool follow_needs_update(const struct follow *f);
/* Return whether -F must now start a ledger for that update, because no line has come. */
bool follow_is_renewal_due(struct follow *f);
/* Return true, once, if the input has ended in a compressed file, to which no lines will be
 * added. A new ledger must then record that file's size, or its deletion by a rotator would
 * look like a loss. */
bool follow_take_record_request(struct follow *f);
/* End the input, after follow_is_idle() has returned true. */
void follow_end_idle(struct follow *f);
/* Get the next line, as bk_input_next() does. */
enum bk_input_result follow_next(struct follow *f, struct bk_input_item *item);
/* Implement offer() of struct bk_ingest_ops, for the lines that --omit and --mask examine. */
void follow_offer(struct follow *f,
    size_t (*take)(void *arg, struct bk_split_entry *cuts, size_t n),
    void *arg);
/* After BK_INPUT_WAIT, return whether the reader waits only for the current file to grow. */
bool follow_is_live(struct follow *f);
/* Ask the reader to end the input without waiting for the end of the file. */
void follow_stop(struct follow *f);
/* Record that the `n` oldest pending entries are now stored, by advancing the
 * stored file offset past their lines. */
void follow_stored(struct follow *f, size_t n);

/* Return whether the next entry must start a new ledger. Each ledger holds one
 * contiguous range of one generation. A new ledger is therefore needed after a
 * switch to another, after a seek, and after a line without a delimiter. */
bool follow_needs_ledger(const struct follow *f);
/* Get the position up to which the file is stored, for the metadata of a new
 * ledger. The caller sets p->id. */
void follow_position(struct follow *f, struct position *p);

/* Return the offset that the last follow_position() has recorded. */
int64_t follow_ledger_start(const struct follow *f);

/* Call observer(arg) whenever the reader has looked at its files. */
void follow_observe(struct follow *f, void (*observer)(void *arg), void *arg);
/* A parked reader ends its input, so that the log is released, but keeps watching its files.
 * With -F and a selection, the reader of a dormant file parks itself. follow_park() succeeds if all
 * lines are stored and none was written for the time `idle`. */
bool follow_park(struct follow *f, int64_t idle);
bool follow_is_parked(const struct follow *f);
/* Continue the input and return true if the parked reader has new lines. */
bool follow_unpark(struct follow *f);

/* Return the file at the path, or NULL if that is absent or unreadable. */
struct content *follow_live_file(const struct follow *f);
/* Return whether no version of the file was written for the time SOURCE_DORMANT. */
bool follow_is_quiet(const struct follow *f);

/* The input that is not known to be stored, without a withheld last line. A compressed
 * file counts with its size on disk. The age is a lower bound, in nanoseconds, and omits the
 * time for which lines may linger. */
struct backlog {
	int64_t bytes, age;
};

struct backlog follow_backlog(const struct follow *f);
/* Return whether the file, a rotated version or their directory cannot be read. */
bool follow_is_blocked(const struct follow *f);
/* Return why one of them cannot be opened or read, or NULL. */
const char *follow_read_error(const struct follow *f);
/* Return whether neither the disk nor the log has shown any version of the file. */
bool follow_has_never_existed(const struct follow *f);
/* Add each line that is stored from now on to *total. */
void follow_count_lines(struct follow *f, uint64_t *total);

/* A deleted file that occupies space because a reader keeps it open. */
struct deleted_file {
	struct follow *follow;
	struct generation *g; /* NULL if no scan has examined the file. */
	struct content *file;
	bool has_unread; /* True if its release would lose lines. */
	/* True if it is about to be finished, or may still be written. */
	bool is_in_use;
	/* True if the reader is storing lines, and so will reach the file. */
	bool is_queued;
};

/* Call each(), unless it is NULL, for these files. Return their number. */
size_t follow_each_deleted(struct follow *f,
    void (*each)(void *arg, const struct deleted_file *d), void *arg);
/* Close such a file, and report the lines that are lost with it. */
void follow_release_deleted(const struct deleted_file *d);

/* Return the exit status for an input error, or 0. */
int follow_exit(const struct follow *f);
/* Return whether a warning has said that some lines of the file may not be
 * stored, for example because of a rotation. */
bool follow_lost_lines(const struct follow *f);
/* Return whether a run without -F has stored the file up to its end. */
bool follow_is_complete(const struct follow *f);

#endif
