/* fileset_impl.h - the declarations that the parts of fileset.h share. */
#ifndef ADD_FILESET_IMPL_H
#define ADD_FILESET_IMPL_H

#include "bk-add/bk-ship/files/fileset.h"
#include "bk-add/bk-ship/files/pattern.h"
#include "meta/chain/chain.h"

/* How long a new file with a name like that of a source is left alone, so that
 * a rotation by copying can complete. */
#define COPY_DELAY BK_SECOND

/* How often -F checks whether a copy has gained lines of its own. */
#define COPY_POLL (5 * BK_SECOND)

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

TAILQ_HEAD(file_list, file);

struct file {
	struct fileset *set;
	char *path;
	const char *base; /* The last component of `path`. */
	size_t stem; /* The length of `path` without its extension, or 0. */
	char log[BK_NAME_MAX + 1];
	enum {
		UNDECIDED,
		ACCOUNTED, /* The file needs no shipper of its own. */
		DUE, /* The file is a source, and its shipper must start. */
		ACTIVE, /* The shipper has the log open, or is trying to open it. */
		DORMANT, /* The log is released until the file has new lines. */
		FINISHED, /* The file is gone, or its shipper has ended or failed. */
	} state;
	struct shipper *shipper;
	struct file_info info; /* The inode is 0 if the file was never seen. */
	bool is_link;
	/* True if it is accounted for as another path of a source. */
	bool is_alias;
	/* Set until its own log has the position. */
	struct predecessor predecessor;
	/* True if the file matches only without the suffix of its compressor. */
	bool matches_plain;
	int64_t copy_size; /* Its size when it was found to be a copy, or 0. */
	uint64_t number;   /* The order in which the files were found. */
	/* The numbers of the first and the last scan that found the file. */
	uint64_t first_scan, last_scan;
	bool had_log; /* True if the log existed before this shipper. */
	/* True if the run needs this source although no scan has found its file. */
	bool is_absent;
	bool only_finishes; /* See shipper_only_finish(). */
	/* True if the file keeps its log in a clash of names, or has lost such a clash. */
	bool may_use_log, is_refused;
	/* True while the file is counted in the members of struct fileset with
	 * these names. */
	bool starting, locating, searching;
	int64_t due;   /* The monotonic time of the next step, or BK_FOREVER. */
	int64_t pause; /* The last pause before a retry, or 0. */
	int status;    /* The exit status of the last shipper. */
	/* The files whose decision waits for a change of this one. */
	struct file_list waiters;
	struct file_list *list; /* The list in which the file waits, or NULL. */
	bool is_holder;         /* True if the file is in set->holders. */
	TAILQ_ENTRY(file) link, holder;
	RB_ENTRY(file) by_path, by_stem, by_inode, by_log, by_due;
};

RB_HEAD(file_paths, file);
RB_HEAD(file_stems, file);
RB_HEAD(file_inodes, file);
RB_HEAD(file_logs, file);
RB_HEAD(file_queue, file);
RB_HEAD(trails, trail);
RB_HEAD(known_logs, known_log);
RB_PROTOTYPE(file_paths, file, by_path, compare_paths)
RB_PROTOTYPE(file_queue, file, by_due, compare_due)

struct fileset {
	struct shipping *all;
	struct pattern *pattern; /* NULL without a selection. */
	struct source_group group;
	struct file_paths paths;
	struct file_stems stems;
	struct file_inodes inodes;
	struct trails trails;
	struct file_logs by_log;
	size_t nclashes; /* The number of refused files. */
	/* All files, in the order of their next steps. */
	struct file_queue queue;
	struct file_list due; /* The sources that must start. */
	/* The dormant sources that may give up their descriptors, oldest first. */
	struct file_list dormant;
	/* The sources that wait for fileset_has_positions(). */
	struct file_list suspended;
	/* The files whose decision waits until `locating` is 0. */
	struct file_list waiters;
	/* The numbers of sources that are shipping, that are making their first
	 * attempt to open the log, and that have yet to find a stored position. */
	size_t shipping, starting, locating;
	/* The number of locating sources that have not read their logs yet. */
	size_t searching;
	int64_t next_eviction; /* The earliest monotonic time of evict(). */
	/* The sources that keep deleted files open. */
	struct file_list holders;
	struct watcher space;   /* Runs fileset_check_space(). */
	struct known_logs logs; /* The names of all logs. */
	uint64_t scan, numbers; /* The numbers of scans and files so far. */
	uint64_t ignored; /* How many of those files turned out not to match. */
	uint64_t stored_lines; /* The lines that all shippers have stored. */
	bool has_run_before; /* True once fileset_note_run() has been called. */
	bool has_added_absent; /* True once fileset_add_absent() has run. */
	/* True if a file may have been created and compressed since the last scan. */
	bool has_missed_compression;
	bool started, stopping, has_shipped;
	int status; /* The exit status of a failure that concerns no shipper. */
};

/* Return whether no further log can be opened. */
static inline bool
fileset_is_full(const struct fileset *set)
{
	return (set->all->open_max > 0 && set->shipping >= set->all->open_max);
}

/* fileset_index.c */

struct file *file_find(struct fileset *set, const char *path);
/* Return NULL after logging an error, or if the log is that of another path of the file. */
struct file *file_add(struct fileset *set, const char *path);
void file_remove(struct file *f);
void file_set_info(struct file *f, const struct file_info *info, bool is_link);
/* Return the first other file with the inode of `f` for which test() is true, or NULL. */
struct file *file_find_same(struct file *f,
    bool (*test)(struct file *f, struct file *other));
/* Return the first file for which test() is true among those in the same directory
 * that `f` could be a rotated version of, or NULL. */
struct file *file_find_namesake(struct file *f,
    bool (*test)(struct file *f, struct file *other));
/* Return the first other file with the log name of `f` for which test() is true, or NULL. */
struct file *file_find_rival(struct file *f,
    bool (*test)(struct file *f, struct file *other));
/* These are tests for the three functions above. */
bool file_is_any(struct file *f, struct file *other);
bool file_is_source(struct file *f, struct file *other);
/* Return a file with this inode number on any device, or NULL. */
struct file *fileset_find_inode(struct fileset *set, uint64_t inode);
/* Iterate over the files with one log name. */
struct file *fileset_first_of_log(struct fileset *set, const char *log);
struct file *file_next_of_log(struct file *f);
/* Return whether both paths have the same directory. */
bool file_is_beside(const struct file *f, const struct file *other);
/* Note that the file needs no shipper of its own. */
void file_set_accounted(struct file *f);
/* Set the time of the file's next step. */
void file_schedule(struct file *f, int64_t due);
/* Move the file to the end of `list`, or out of any list if that is NULL. */
void file_enlist(struct file *f, struct file_list *list);
/* Take the next step of all files in `list` now. */
void file_wake_all(struct file_list *list);
void fileset_name_log(const struct fileset *set, const char *path,
    char name[BK_NAME_MAX + 1]);
void fileset_forget_logs(struct fileset *set);
bool fileset_has_log(struct fileset *set, const char *name);

/* fileset_clash.c */

/* Return false if another path of the new file `f` has its log. */
bool file_claim_log(struct file *f);
/* Return whether the file may use its log now. Otherwise refuse it, or let it wait. */
bool file_settle_clash(struct file *f);
/* Return whether the reason for refusing the file is gone. */
bool file_may_retry_clash(struct file *f);

/* fileset_relatives.c */

extern const struct group_ops fileset_group_ops;
/* Return whether all sources that can start have tried to read their positions. */
bool fileset_has_positions(const struct fileset *set);
/* Stop counting the file in set->searching. */
void file_end_search(struct file *f);
/* Let a suspended source continue its start. */
void file_resume(struct file *f);

/* fileset_paths.c */

/* Return the other path under which the file is shipped, or NULL. */
struct file *file_find_original(struct file *f);
/* Remember the log of the source, in case the file or its directory is renamed. */
void file_leave_trail(struct file *f);
/* Forget the source's inode, because another file has taken its path. */
void file_drop_trail(struct file *f);
/* Return the log that last stored the file, or NULL. */
const char *file_last_log(struct file *f);
/* Set f->predecessor. If its shipper still runs, stop that, and return its file. */
struct file *file_find_predecessor(struct file *f);

/* fileset_space.c */

/* Start checking the free space if the source keeps deleted files open. */
void file_note_deleted(struct file *f);
void fileset_check_space(void *set);

/* fileset_decide.c */

/* Make the undecided file a source or account for it, or else let it wait. */
void file_decide(struct file *f);
/* Add a source whose file no scan has found. Return NULL as file_add() does. */
struct file *file_add_absent(struct fileset *set, const char *path);
/* Turn each file that has a log into a source, before any other file is decided. */
void fileset_begin(struct fileset *set);
/* Return whether a compressor has replaced `path` by a file that is not excluded. */
bool fileset_was_compressed(const struct fileset *set, const char *path);
/* Add the files that may have been created and compressed since the last run. */
void fileset_add_compressed(struct fileset *set);
/* This is classify() of struct group_ops. */
enum membership fileset_classify(void *set, const char *source,
    const char *name);

#endif
