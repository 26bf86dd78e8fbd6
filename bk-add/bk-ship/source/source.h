/*
 * source.h - tracks the generations of one log file (see position.h), and knows
 * which file on disk holds each of them. recognition.h explains how.
 */
#ifndef ADD_SOURCE_H
#define ADD_SOURCE_H

#include "bk-add/bk-ship/content/mark.h"
#include "bk-add/bk-ship/source/group.h"
#include "bk-add/bk-ship/source/names.h"
#include "bk-add/bk-ship/source/watch.h"
#include "bk-add/writer/position/position.h"
#include "format/split/stdio_frame.h"

/* A file that has not changed for this long is no longer being written. */
#define SOURCE_GRACE (3 * BK_SECOND)
/* A stored file that has not been written for this long is dormant. A ledger is replaced
 * at this age anyway, so releasing the log costs no further ledgers. */
#define SOURCE_DORMANT (3600 * BK_SECOND)

struct generation {
	struct progress p; /* p.seen.end is the size of the content. */
	/* NULL if no file is known to hold the generation. */
	struct content *file;
	bool named; /* True if file->path still leads to the file. */
	bool live;  /* True if it is the file at the source's path. */
	/* True if the content has moved to another file, to which the
	 * application does not write. */
	bool copied;
	/* In a run on a rotated file, these identify the file that was live and may still
	 * hold the generation. Otherwise they are 0. */
	uint64_t original_inode;
	int64_t original_birth;
	/* True while it is undecided what became of the content. `suspects`
	 * counts the files that were compared with the log in vain. */
	bool lost;
	size_t suspects;
	/* The length of the longest known header: a prefix that a compared file
	 * shares with the generation or with a later rotated file. */
	int64_t header;
	/* True if its file was deleted without having been rotated. */
	bool replaced;
	/* True if the last complete scan did not know the generation. */
	bool fresh;
	/* True if all older generations had been deleted when it was found. */
	bool follows_gap;
	/* True if the loaded position may have left out unread older generations. */
	bool may_follow_unread;
	/* True if it had no first line at the last complete scan. */
	bool was_empty;
	/* True if it is compressed, and its start cannot be decompressed. */
	bool undecodable;
	/* While the NUL bytes before the first line are being skipped, this is the
	 * offset that was reached, and otherwise 0. */
	int64_t blank;
	/* The size of the file when its marks were last updated. A write within one tick of
	 * the clock changes only the size. */
	int64_t marked_size;
	/* The length of a first line that has no delimiter yet. */
	int64_t unfinished;
	/* names_shape() of the rotated file in which the last scan found the
	 * generation or a copy of it, or 0. */
	uint64_t shape;
	/* If the generation has moved since the last complete scan, and only its
	 * first bytes identified the new file, this is their number. */
	int64_t guessed;
	int64_t changed; /* The monotonic time of the file's last change. */
	int64_t written; /* The same for its content. It may be negative. */
	/* True if it was live and dormant when it was last seen. */
	bool dormant;
	/* The monotonic time at which the open file was found to be deleted, or 0. */
	int64_t deleted;

	/* The reader sets these members. Only a generation that is `started` is
	 * recorded in positions. One that is `busy` keeps its file. */
	bool started, busy;
	/* No complete line is left to read before this offset. */
	int64_t scanned;
	/* Monotonic times: when the reader may return to the generation, when it
	 * retries after an error, and how long it waits for the last line. */
	int64_t due, retry, hold;
	int visits;
	/* The last hole that the reader has found. */
	int64_t hole_start, hole_end;
	/* True once a warning has reported a hole, a withheld last line, or that
	 * the file is undecodable. */
	bool hole_reported, rest_reported;
};

/* What inotify has reported about the source's path since the last complete
 * scan. */
struct arrivals {
	bool seen;       /* True if a file has come or gone. */
	bool incomplete; /* True if events may have been lost. */
	/* True if the known file was deleted at the path. */
	bool has_deletion;
	bool has_overflow; /* True if events were certainly lost. */
	bool has_write;    /* True if the known file was written at the path. */
	/* What is known about the file that is at the path now. */
	enum {
		OCCUPANT_KNOWN,
		OCCUPANT_CREATED,
		OCCUPANT_MOVED,
		OCCUPANT_WRITTEN
	} occupant;
	/* The numbers of files that came and left again: those that were written to
	 * meanwhile, and those that only may have had lines when they came. */
	long written, moved;
	/* The number of uncompressed files that were created with a rotated name. */
	long copies;
};

struct source {
	/* The caller sets these members. `rotated` is the value of --rotated,
	 * or NULL. `keyring` is NULL unless the log is encrypted, and `group`
	 * without a selection. */
	struct watch *watch;
	struct source_group *group;
	const char *path, *rotated;
	const struct bk_framing_spec *framing;
	const struct bk_keyring *keyring;
	struct watcher watcher; /* The caller sets only the callbacks. */
	/* True if the run needs only the earlier generations, and no new file at the path. */
	bool only_finishes;
	/* True once another source has taken the position over. */
	bool has_handed_over;
	/* True while the source waits for source_request_scan(). */
	bool is_suspended;

	struct generation **generations; /* Oldest first. */
	size_t n;
	/* True if the list is complete. It is not during a rotation. */
	bool settled;
	/* True once a warning has said that lines are or may be missing. */
	bool incomplete;
	/* True if the stored position is outdated, even without new lines. */
	bool modified;
	/* If `suspect` is not NULL, that file may hold a shortened or edited
	 * version of `wanted`. The caller must compare it with the log, and
	 * then call source_realigned(). */
	struct content *suspect;
	struct generation *wanted;
	/* The errno from opening the file at `path`, or 0. */
	int error;
	/* True if the source accounts for another matching file that can grow, or that
	 * another source would store otherwise. */
	bool has_plain_version;
	char *target; /* `path` without symbolic links. */
	/* True if the position has a valid `idle_at`, or storing that has failed. */
	bool has_idle_position;
	/* True if the file at `path` is not read, because it may belong to another source. */
	bool leaves_path;
	/* True if that holds only until the other source can read its log. */
	bool is_postponed;
	/* What runs on single rotated files have stored; see version_alias.h. */
	struct progress *versions;
	size_t nversions;
	/* The file at `path` if it is only a partial copy of stored lines, or zero. */
	struct file_info stored_copy;

	/* The remaining members are private. */
	struct horizon horizon;
	struct file_info live; /* The file at `path`; zero if there is none. */
	/* Open files that no generation owns. They are kept for the next scan, because they
	 * may be deleted. */
	struct content **held;
	size_t nheld;
	bool scanned, positioned, rescan;
	/* True if the last scan had to wait for other sources. */
	bool awaits_claims;
	/* The file at `path`, as it was when it last looked like an unfinished copy. */
	struct file_info newcomer;
	struct arrivals arrivals;
	uint64_t events; /* The number of events that have required a scan. */
	/* True if nothing can have been missed before the next complete scan,
	 * although a position was just loaded. */
	bool witnessed;
	bool resumed;    /* True if the log had a position for the source. */
	bool first_scan; /* True until the first scan without a position. */
	/* The source's part of group->records. */
	struct record *records;
	size_t nrecords;
	bool awaits_content; /* True if one of them has FATE_EMPTY. */
	/* True if the position was stored before a rotation that is not yet
	 * examined. */
	bool after_downtime;
	bool single; /* True if `path` is itself a rotated file. */
	/* True if the rotator reuses a fixed set of files. */
	bool recycles;
	bool suspect_is_live;
	/* A mark of the end of `suspect`, which reveals a truncation during the comparison.
	 * It is empty if the file is compressed or the scan cannot be repeated. */
	struct mark suspect_end;
	/* The number of losses that were noticed before the position was known. */
	int early_losses;
	/* True if a loss was reported since the last complete scan. */
	bool reported;
	/* True if a dormant file was reused or deleted since then. */
	bool retired;
	/* The inode of the last file that was written too late to be stored. */
	uint64_t forgotten;
	int warned; /* The errno of the last warning about a file. */
	/* Monotonic times: when `settled` became false, when the last scan began, and
	 * until when inotify is not trusted. */
	int64_t unsettled_since, last_scan, poll_until;
	/* How long the scans have waited for a rotator to finish. */
	int64_t waited;
	/* File times: of the directories at the last complete scan, of the
	 * newest file that was skipped with a warning, and the earliest one of a
	 * file that cannot be opened yet. */
	int64_t listed, skipped, blocked;
};

/* Open the file, and treat the files that are already rotated as stored. */
void source_init(struct source *s);
void source_fini(struct source *s);
/* Continue at `p`, or at the start of the file if `p` is NULL. Set `single` to
 * read only the file at s->path. No generation may be busy. */
void source_seek(struct source *s, const struct position *p, bool single);
/* Get the position for a new ledger that continues the generation `current`,
 * which is NULL only if there is none. */
void source_position(struct source *s, struct generation *current,
    struct position *p);

/* Handle an event as concerns() of struct watcher does. Return whether it requires
 * source_refresh(). */
bool source_concerns(struct source *s, const char *name, uint32_t mask);
/* Look for growth and rotation. `notified` is true if inotify reported a
 * change. */
void source_refresh(struct source *s, bool notified);
/* Make the source scan its files soon. */
void source_request_scan(struct source *s);
/* Return the generation whose file is at the path, or NULL. */
struct generation *source_live_generation(const struct source *s);
/* Return whether all generations and their first lines have been found. */
bool source_is_ready(const struct source *s);
/* Return whether the scans stay incomplete until the log has stored the pending lines. */
bool source_awaits_log(const struct source *s);
/* Return the time since the last write to any of the files, or 0 if there is none. */
int64_t source_idle_time(const struct source *s);
/* Schedule the watcher for the next source_refresh(). */
void source_schedule(struct source *s);
/* Return whether the file of `g` still has the content that was seen in it. If
 * not, the next source_refresh() searches for that content. */
bool source_verify(struct source *s, struct generation *g);
enum relation source_relation(const struct source *s, const char *name);
/* Return how the file `name` beside the source relates to the pattern. */
enum membership source_membership(const struct source *s, const char *name);
/* Return whether the name alone says that a file is a rotated version. */
bool source_names_version(const struct source *s, const char *name);
/* Return whether rotated files may have been dropped from the position. */
bool source_may_have_forgotten(const struct source *s);
/* Insert a generation before the index `at`. */
struct generation *generation_insert(struct source *s, size_t at);
/* Return whether `c` has the stored content of `p`. */
bool generation_matches(const struct source *s, const struct progress *p,
    struct content *c);
/* Return whether `c` also has the last bytes that were seen of `p`. */
bool generation_matches_seen(const struct source *s, const struct progress *p,
    struct content *c);
/* Make `g` continue in `c`, which it then owns. */
void generation_attach(struct source *s, struct generation *g,
    struct content *c);
/* Close the file of `g` if descriptors are scarce and it can be opened again. */
void generation_rest(struct generation *g);
/* Warn that the file `path` cannot be read because of errno. */
void source_cannot_read(struct source *s, const char *path);

/* The result of comparing s->suspect with the stored lines of s->wanted. */
struct alignment {
	enum {
		ALIGN_DIFFERENT,
		ALIGN_SIMILAR, /* The file has some of the stored lines. */
		ALIGN_FOUND,   /* All lines before `offset` are stored. */
		ALIGN_COPY,    /* The file is an incomplete copy. */
	} result;
	/* Where to continue, or else the end of the common start. */
	int64_t offset;
	/* True if the lines before `offset` may be the header of another generation. */
	bool is_doubtful;
};

void source_realigned(struct source *s, const struct alignment *a);

/* How a position that was stored under another path refers to the file. */
enum alias {
	ALIAS_NONE,
	ALIAS_SAME,    /* The file has another path or host name now. */
	ALIAS_ROTATED, /* The file is a rotated version of that one. */
};

enum alias source_alias(struct source *s, const struct position *p);
/* Return whether the file at the path is named like an archive of the file of `p`, and
 * begins like its generation `g`, but ends within the stored part. */
bool source_may_be_partial_copy(const struct source *s,
    const struct position *p, const struct progress *g);
/* Return whether the file at the path begins with the stored lines of a generation of `p`,
 * and their number or the file's name suggests that it is a copy. */
bool source_repeats(const struct source *s, const struct position *p);
/* Return whether the file of `g` is beside the source, and has lost the stored lines. */
bool source_was_truncated(const struct source *s, const struct progress *g);
/* Return whether `p` is the position of a file with the same name, and the source has been
 * rotated since.
 * If `p` is NULL, return whether the file has any rotated version. */
bool source_may_continue(const struct source *s, const struct position *p);

/* Return the key of the marks of `p`, or NULL if there is none. */
const struct bk_encrypt_key *progress_key(const struct bk_keyring *keyring,
    const struct progress *p);
const struct bk_encrypt_key *source_key(const struct source *s,
    const struct progress *p);
/* Skip NUL bytes as content_skip_hole() does, unless they can be delimiters. Such
 * bytes appear if a file is truncated while an application writes to it. */
bool source_skip_hole(const struct source *s, struct content *c,
    int64_t *offset);

static inline int64_t
progress_start(const struct progress *p)
{
	return (p->head.end - p->head.len);
}

/* Return the number of bytes that were seen and are not stored, or less than 1
 * if there are none. */
static inline int64_t
progress_left(const struct progress *p)
{
	return (p->seen.end - p->offset - (p->before_delim ? p->delim_len : 0));
}

#endif
