/*
 * rotation.h - lists the rotated versions of a log file, and finds the version
 * to which a stored read position (struct position) refers.
 */
#ifndef ADD_ROTATION_H
#define ADD_ROTATION_H

#include "bk-add/position.h"

#include <limits.h>
#include <sys/stat.h>

/* The forms of a rotated file's name, for the log file "app.log". */
enum naming {
	NAMED_DATE,         /* app.log-20261225 */
	NAMED_NUMBER,       /* app.log.1 */
	NAMED_INNER_DATE,   /* app-20261225.log */
	NAMED_INNER_NUMBER, /* app.1.log */
	NAMED_SIMILAR,      /* app.log.old */
	/* any other name; the file was found by its inode */
	NAMED_OTHER,
};

struct rotated {
	char name[NAME_MAX + 1];
	enum naming naming;
	/* The rotation number, such as 1 for "app.log.1", or -1 if the name has
	 * none. */
	long number;
	size_t plain_len; /* Length of the name without a suffix like ".gz". */
	bool compressed;
	uint64_t inode;
	int64_t mtime, size;
};

struct rotation {
	char dir[PATH_MAX];
	/* The rotated files, grouped by the form of their names (enum naming).
	 * Each group is sorted oldest first. */
	struct rotated *files;
	size_t n;
};

int64_t stat_mtime(const struct stat *st);
/* Open a regular file for reading and fill *st. Return -1 with errno, which is
 * EINVAL for another kind of file. */
int open_regular(const char *path, struct stat *st);

/* List the rotated versions of `path`, and any other file in its directory that
 * has the given inode (0 for none). The listing is consistent even during a
 * rotation. Return 0, or -1 with errno; a missing directory is empty. */
int rotation_list(struct rotation *r, const char *path, uint64_t inode);
void rotation_fini(struct rotation *r);
/* Open a listed file. Fail with EAGAIN if it was renamed or deleted since. */
int rotation_open(const struct rotation *r, const struct rotated *file,
    struct stat *st);
/* Return the size, modulo 2^32, of the content of a gzip file, or -1. */
int64_t rotation_gzip_size(const struct rotation *r,
    const struct rotated *file);

/* The file in which a saved read position was recorded, as found by
 * rotation_locate(). */
struct location {
	enum {
		FOUND_NOTHING,
		/* `fd` is the file in which the position was recorded. */
		FOUND_FILE,
		/* `fd` is a rotated copy that ends before the position's
		 * offset, because the original grew after it was copied and
		 * before it was truncated. */
		FOUND_SHORT_COPY,
		/* The file in which the position was recorded has been
		 * compressed, but it has no data after the position's
		 * offset. */
		FOUND_COMPRESSED,
	} found;
	int fd; /* The caller closes it. It is -1 if there is no open file. */
	struct stat st;
	int64_t mtime;
	/* True if the file was identified by name and inode as well as by
	 * content. Two conditions must hold. The file is the log file itself or
	 * is named like a rotated version of it. Also, either this file or the
	 * log file has the inode that the position records. */
	bool same_file;
};

/* Return whether the file seems to consist of copies of its first line, up to
 * the offset `end`. That line is `head_len` bytes long and ends at `head_end`.
 * Such a file cannot be recognized by its content, because the file that
 * replaces it after a rotation may look the same. */
bool is_repetitive(int fd, int64_t head_end, int64_t head_len, int64_t end);

/* Find the version of `path`, live or rotated, in which position `p` was
 * recorded. Files are matched by content; inodes and modification times break
 * ties. `keyring` may be NULL. Return 0, or -1 with errno. */
int rotation_locate(const char *path, const struct position *p,
    const struct bk_keyring *keyring, struct location *at);
/* Return whether the open file `fd` is the file in which position `p` was
 * recorded, judging by its content and size. */
bool rotation_contains(int fd, const struct position *p,
    const struct bk_keyring *keyring);

#endif
