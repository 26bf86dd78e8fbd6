/*
 * backlog.h - the versions of a log file that remain to be read, oldest first.
 *
 * The files are kept open, so they stay readable even if a rotation compresses
 * or deletes them.
 */
#ifndef ADD_BACKLOG_H
#define ADD_BACKLOG_H

#include "bk-add/rotation.h"

struct backlog_file {
	int fd; /* -1 if there is no file */
	uint64_t inode;
	int64_t size;
	/* Monotonic time at which the file last grew or was rotated. */
	int64_t changed;
};

struct backlog {
	const char *path;
	struct backlog_file current; /* The file that is being read. */
	/* The rotated files to read after `current`, oldest first. */
	struct backlog_file *queue;
	size_t n;
	/* The live file, which is the one at `path` now. */
	struct backlog_file live;
	/* The file that was most recently read to its end. */
	struct backlog_file done;
	/* The inode of the rotated file that was most recently read to its end,
	 * or 0, and its size at that time. If the file grows beyond that size,
	 * the added lines are reported as missing. */
	uint64_t previous_inode;
	int64_t previous_size;
	/* The newest modification time (ns) of the files read or skipped so
	 * far. It helps to tell which rotated files are still unread. */
	int64_t mtime;
	/* The newest modification time (ns) of the files that were compressed
	 * before they could be read. It prevents a repeated warning about those
	 * files. */
	int64_t reported;
	/* The directory of the rotated files, and its modification time when it
	 * was last listed. */
	char dir[PATH_MAX];
	int64_t dir_mtime;
	/* The errno of the last failure to read the log file or its rotated
	 * versions, or 0. It prevents repeating the same warning. */
	int error;
	/* True once a warning has said that some lines of the log file may not
	 * be stored. */
	bool lost;
};

void backlog_init(struct backlog *b, const char *path);
/* Close all files. The backlog can be used again. */
void backlog_clear(struct backlog *b);
/* Treat the rotated files that exist now as already read, so that they are
 * never queued. Return 0, or -1 with errno. */
int backlog_skip_rotated(struct backlog *b);
/* Make the open file `fd` the one that is being read. If `finished` is true,
 * treat it as already read to its end. The backlog closes the descriptor. */
void backlog_adopt(struct backlog *b, int fd, const struct stat *st,
    bool finished);
/* Finish reading the current file. A rotated file stays open for a while, so
 * that late writes to it can be reported. */
void backlog_finish(struct backlog *b);
/* Move on to the next file to read: the oldest queued rotated file or, if the
 * queue is empty, the file now at b->path. Return 0, or -1 with errno. */
int backlog_advance(struct backlog *b);
bool backlog_is_live(const struct backlog *b);

/* Look for rotations, and warn about files that cannot be read any more. Unless
 * `force` is true, an unchanged directory is not listed again. Return false if
 * the queue may be incomplete; a later call tries again. */
bool backlog_refresh(struct backlog *b, bool force);
/* Warn if the sequence of numbered files (app.log.1, app.log.2, ...) has gaps
 * among the files that are newer than the one being read. */
void backlog_check_gaps(struct backlog *b);
/* Warn if the rotated file that was most recently read to its end
 * (b->previous_inode) has grown since. Call backlog_refresh() first. */
void backlog_check_previous(struct backlog *b);
/* Return whether a rotated file has been unchanged for so long that the
 * application has presumably reopened its log. */
bool backlog_is_quiet(struct backlog_file *file);
/* Return the number of queued files that are not empty. */
size_t backlog_count_queued(const struct backlog *b);
/* Return whether the application has presumably stopped writing to the file
 * that is being read, and update b->current.size. Call this only after the
 * application has written a line to a newer file. */
bool backlog_current_is_complete(struct backlog *b);

#endif
