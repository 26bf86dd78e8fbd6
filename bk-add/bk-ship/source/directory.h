/*
 * directory.h - the listing of a directory, with indexes.
 *
 * All files of a directory share one listing. The indexes let each of them find
 * its rotated versions without looking at the other files.
 */
#ifndef ADD_DIRECTORY_H
#define ADD_DIRECTORY_H

#include "bk-add/writer/fs/fs.h"

#include <bsd/sys/tree.h>

enum directory_key {
	KEY_NONE,
	KEY_INODE,
	KEY_EXTENSION, /* names_extension() of the uncompressed name. */
	/* names_shape() of the name, and of the name without its extension, for a
	 * base name that it does not start with. */
	KEY_SHAPE,
	KEY_STEM_SHAPE,
	NKEYS
};

struct directory {
	char *path;
	/* The regular files, as of the last listing. Only the inode and the birth
	 * time in `info` stay valid. */
	struct directory_entry {
		char *name;
		struct file_info info;
		/* True once a scan has found that the file has its own log. */
		bool is_source;
	} * entries;
	size_t n;
	/* The attributes of the directory at that time; zero if it is absent. */
	struct file_info info;
	/* True if the directory had not changed for a moment before it was
	 * listed, so that the listing misses no file that was being renamed. */
	bool quiet;
	/* True if inotify reports the changes. It does not on NFS. */
	bool notifies;

	/* Each index is built when it is first needed. */
	struct index_row *indexes[NKEYS];

	/* These members belong to watch.c. */
	RB_ENTRY(directory) by_path, by_wd;
	size_t users;
	int wd;
};

/* Read the listing again. Return 0, or -1 with errno. */
int directory_read(struct directory *d);
void directory_clear(struct directory *d);
/* Return whether the listing is complete and still up to date. */
bool directory_is_current(const struct directory *d);

typedef void directory_cb(void *arg, const struct directory *d,
    const struct directory_entry *e);

/* The functions below call each() for at least the entries that they describe, and
 * perhaps for others or more than once. */

/* Find the entries whose `key` has this value, and whose names start with the
 * `len` bytes of `prefix`. */
void directory_find(struct directory *d, enum directory_key key, uint64_t value,
    const char *prefix, size_t len, directory_cb *each, void *arg);
/* Find the entries that have a names_relation() to `base`. */
void directory_find_related(struct directory *d, const char *base,
    directory_cb *each, void *arg);

#endif
