/* history_impl.h - the declarations that the parts of history.h share. */
#ifndef ADD_HISTORY_IMPL_H
#define ADD_HISTORY_IMPL_H

#include "bk-add/bk-ship/history/history.h"

/* The source takes over imported files until it has this many generations. */
#define TRACKED_MAX (POSITION_GENERATIONS / 2)

/* A generation that some position in the log describes. */
struct known {
	struct progress p;
	bool is_own; /* True if it was stored for the source's host and path. */
	bool is_imported; /* True if the newest record of the import has it. */
	bool has_file;    /* True once a file has been matched with it. */
};

/* What is known about the files that an import has failed to store. */
struct omissions {
	/* True if there has been a failure since the last listing. */
	bool has_any;
	/* True if such a failure can end although no file changes. */
	bool may_be_transient;
	char *error; /* The last failure, until all files are stored or gone. */
	struct file_info *warned; /* The files that a warning has named. */
	size_t nwarned;
	/* A hash of the older files' states at the last check. */
	uint64_t digest;
	bool is_retry_due;
	int64_t next_check, next_retry; /* Monotonic times. */
	int64_t pause; /* The last interval between retries, or 0. */
};

struct history {
	struct source *s;
	bool (*excludes)(void *arg, const char *path);
	void *arg;
	char key[POSITION_KEY_SIZE]; /* The key of the source's position. */
	enum { UNPOSITIONED, SEARCHING, LISTING, READING, FINISHED } state;

	struct generation *files; /* Oldest first. */
	size_t n, current;
	int listings; /* The number of consecutive listings that were inconclusive. */
	bool has_gap; /* True if a file is or may be left for a later run. */

	struct omissions omissions;
	/* These keep a new listing from repeating the warnings of files.c. */
	bool has_warned_of_doubtful, has_warned_of_order, has_warned_of_listing;

	struct known *known;
	size_t nknown;
	/* The files of a complete import, if copies.c needs them. A reset keeps them. */
	struct progress *imported;
	size_t nimported;

	/* The progress that this run records. It is divided into pages of one position each.
	 * Page 0 has the newest files of a complete import, and is then the only one. */
	struct progress *records;
	size_t nrecords;
	size_t first_page; /* The page of records[0]. */
	size_t npages; /* No page in the log has this number or a higher one. */
	bool needs_record;
	/* True if another log has records, which this run must all copy. */
	bool inherits;
};

/* Return whether a file's time is `time`. Some compressors keep only whole seconds. */
static inline bool
has_time(const struct file_info *info, int64_t time)
{
	return (info->mtime == time || info->mtime == time - time % BK_SECOND);
}

/* copies.c */

/* Add a file to h->imported. */
void copies_remember(struct history *h, const struct progress *p);

/* files.c */

/* Open the files that precede the first run, and that no complete import covers. Return
 * false if the listing must be repeated. */
bool files_list(struct history *h);
void files_clear(struct history *h);
/* Update the marks of `g` from its file. */
void files_examine(struct history *h, struct generation *g);
/* Release the buffers of a file that waits for its turn. */
void files_release_buffers(struct generation *g);

/* history.c */

/* Keep the progress of the files up to the current one, and prepare a new listing. */
void history_relist(struct history *h);

/* match.c */

/* Add a generation, or update it if `k` has more of it. */
void match_add_known(struct history *h, const struct known *k);
/* Set the offset of each file to the end of its stored part. */
void match_files(struct history *h);
/* If the source has taken a compressed copy of `p` for a new file, make it skip the stored
 * part, and return true. */
bool match_in_source(struct history *h, const struct progress *p);
/* Return whether `c` has all that was seen of `p`, and that is more than a header. */
bool match_has_whole_content(const struct source *s, const struct progress *p,
    struct content *c);
/* Return whether a file is unchanged and completely stored, without reading it. */
bool match_is_stored(const struct history *h, const struct file_info *info);
/* Return whether the source has a file for the generation `id`. */
bool match_is_in_source(const struct source *s, uint64_t id);
/* Make the source skip the stored part of `p` in its copy `g`. */
void match_skip_stored(struct source *s, struct generation *g,
    const struct progress *p);

/* omissions.c */

/* Keep the import unfinished because of the file `path`, or of the listing if that is
 * NULL. */
void omissions_note(struct history *h, const char *path, const char *why);
/* Keep the import unfinished because of the file `c`, and warn once about that file. */
void omissions_add(struct history *h, const struct content *c, const char *why);
bool omissions_has_warned(const struct history *h, uint64_t inode,
    int64_t birth);

/* record.c */

/* Record the progress of a file in later ledgers. */
void record_progress(struct history *h, const struct progress *p);
/* Replace all records by those of the newest files. */
void record_completion(struct history *h);
/* Return the number of the source's page with this key, or -1. */
long record_page(const struct history *h, const char *key);
/* Convert an inode to or from its form in a page. No shipper must find a file's inode in a
 * page, because it would take that for the position of its own file under a former path. */
static inline uint64_t
record_inode(uint64_t inode)
{
	return (~inode);
}

#endif
