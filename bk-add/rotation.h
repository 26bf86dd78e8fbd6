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
	long number;      /* The number in the name, or -1. */
	size_t plain_len; /* Length of the name without a suffix like ".gz". */
	bool compressed;
	uint64_t inode;
	int64_t mtime, size;
};

struct rotation {
	char dir[PATH_MAX];
	/* Grouped by the form of the name, and oldest first in each group. */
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

/* The result of rotation_locate(). */
struct location {
	enum {
		FOUND_NOTHING,
		FOUND_FILE, /* `fd` contains the position. */
		/* `fd` is a copy that ends before the position, because the
		 * file grew between the copy and the truncation. */
		FOUND_SHORT_COPY,
		/* The file has been compressed, and it has no data after the
		 * position. */
		FOUND_COMPRESSED,
	} found;
	int fd; /* The caller closes it. It is -1 if there is no open file. */
	struct stat st;
	int64_t mtime;
	/* True if the name and inode of the file found confirm the match by
	 * content. The file must be `path` or be named like a rotated version
	 * of `path`. In addition, the file or `path` must have the inode that
	 * the position records. */
	bool same_file;
};

/* Return whether the file seems to repeat its first line up to the offset
 * `end`. That line is `head_len` bytes long and ends at `head_end`. Such
 * content cannot identify a file, because the file's next version may look the
 * same. */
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
