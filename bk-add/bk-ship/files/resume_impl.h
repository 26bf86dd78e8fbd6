/*
 * resume_impl.h - the declarations that the parts of resume.h share.
 *
 * resume.c decides where reading continues. It searches a log with resume_ledgers.c, which
 * reads stored lines with resume_lines.c. resume_describe.c records the position again.
 */
#ifndef ADD_RESUME_IMPL_H
#define ADD_RESUME_IMPL_H

#include "bk-add/bk-ship/files/resume.h"
#include "bk-add/bk-ship/follow/stored.h"
#include "bk-add/writer/append/backward.h"

struct resume {
	struct bk_runtime *s;
	const struct options *o;
	struct follow *follow;
	char key[POSITION_KEY_SIZE];

	/* The result of the latest search. `valid` is false if the log's last ledger
	 * was still open. `found_key` is the metadata key of the position, or
	 * "" if there is none. It differs from `key` if the file was recorded
	 * under another path or host name. */
	bool valid;
	char found_key[POSITION_KEY_SIZE];
	/* True if the file is a rotated version of the one that has the position,
	 * which therefore stays under its key, `adopted_key`. */
	bool single;
	char adopted_key[POSITION_KEY_SIZE];
	/* True if the file's saved read position was found in the newest ledger
	 * of the named log. */
	bool found_in_last;
	bool is_unfinished; /* True if the log was not marked as ended. */

	/* `started` is true once follow_seek() has been called. `base_id` and
	 * `base_offset` identify the position in the log's metadata from which
	 * reading continues; they are 0 if there was none. */
	bool started;
	uint64_t base_id;
	int64_t base_offset;
	/* The random id of the file position that this process last put in a
	 * new ledger's metadata. The process uses it to recognize its own
	 * position, because it may not know whether that ledger was added to
	 * the log. */
	uint64_t written;

	const struct predecessor *predecessor; /* May be NULL. */
	uint64_t moves;                        /* See struct origin. */
	bool creates_log; /* True if a search has found no log. */
	struct other_hosts *hosts;
};

/* A search in progress. It goes from the newest ledger to the oldest. */
struct search {
	struct resume *r;
	/* The log to search, if that is not the file's own. */
	const struct predecessor *predecessor;
	/* True if that log has another host's name. The search must not change it. */
	bool is_foreign;
	/* These come from the origin of the ledger that has the position. */
	uint64_t place, moves;
	/* The key of the position if that origin identifies the file, or "". */
	char former_key[POSITION_KEY_SIZE];
	struct backward walk; /* Its current ledger is being examined. */
	struct bk_ledger_meta *newest; /* NULL, or see resume_search(). */
	/* True once the search has checked, with try_alias(), whether a position
	 * stored under another path or host name refers to this file. */
	bool aliases_checked;
	/* True if such a position may refer to this file, but nothing proves that. */
	bool has_namesake;
	/* The keys of the newest positions that do not refer to it. */
	char (*rejected)[POSITION_KEY_SIZE];
	size_t nrejected;
	/* True if the file repeats another file's stored lines, but is not known to be a copy. */
	bool may_repeat;
	enum bk_status status; /* The first error in a callback. */
	bool done;
	struct position found;
	struct sample last_lines;
	struct stored_lengths lengths;
	int64_t length;     /* That of their ledger. */
	bool has_marked;    /* True if they have unmasked bytes. */
	int64_t last_entry; /* The id of the last of those lines. */
};

/* Return whether reading can continue without a seek, given that the log has
 * stored the file up to the position `p`. That is so if this process recorded
 * `p` itself or has already resumed from `p`. */
static inline bool
resume_continues(const struct resume *r, const struct position *p)
{
	return (r->started &&
	    ((p->id != 0 && p->id == r->written) ||
		(p->id == r->base_id &&
		    p->generations[p->current].offset == r->base_offset)));
}

static inline void
resume_set_base(struct resume *r, const struct position *p)
{
	r->base_id = p->id;
	r->base_offset = p->generations[p->current].offset;
}

/* Return the position that the search has found so far, or NULL. */
static inline const struct position *
resume_found_position(const struct search *search)
{
	return (*search->r->found_key != '\0' ? &search->found : NULL);
}

/* Search the file's log, or that of search->predecessor. A missing log is no error. */
enum bk_status resume_search_log(struct search *search);
/* Mark the found position with the last lines of the current ledger, whose metadata is `m`. */
enum bk_status resume_read_last_lines(struct search *search,
    const struct bk_ledger_meta *m);

#endif
