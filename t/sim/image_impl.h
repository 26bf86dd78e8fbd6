/* image_impl.h - structures that image.c and image_file.c share. */
#ifndef T_IMAGE_IMPL_H
#define T_IMAGE_IMPL_H

#include "t/sim/image.h"

#include <bsd/sys/queue.h>

struct change {
	TAILQ_ENTRY(change) link;
	uint64_t when;
	uint64_t offset;
	size_t len;
	uint64_t size_before;
	/* The overwritten bytes, or NULL if they were all zeros. */
	uint8_t *before;
	uint8_t *after;
};
TAILQ_HEAD(changes, change);

struct file {
	LIST_ENTRY(file) link;
	unsigned users; /* References from names and descriptors. */
	uint64_t size;
	uint8_t **pages; /* A NULL page reads as zeros. */
	size_t npages;
	struct changes changes;
};

struct name {
	LIST_ENTRY(name) link;
	char *path;
	uint32_t hash; /* Hash of path, for faster lookup. */
	const struct dir *dir;
	struct file *file; /* NULL if the name has been removed. */
	struct file *durable;
	bool changed;
	/* Value of the image's change counter when this name last changed. */
	uint64_t when;
	/* Identifies an unsynced rename, or is 0. The old and the new name have
	 * the same value, so that a power failure keeps or loses both
	 * changes. */
	uint64_t group;
};

struct dir {
	LIST_ENTRY(dir) link;
	char *path;
	bool durable;
	/* Value of the image's change counter when the directory was
	 * created. */
	uint64_t when;
	uint64_t number;
};

struct image {
	struct sim *sim;
	uint64_t capacity;
	bool full;
	uint64_t used;
	/*
	 * The last number assigned to a directory. These numbers identify
	 * directories, as inode numbers do.
	 */
	uint64_t numbers;
	uint64_t now; /* Change counter. */
	LIST_HEAD(, name) names;
	LIST_HEAD(, dir) dirs;
	uint64_t groups;
};

/* Drop a reference, and free the file with the last one. f may be NULL. */
void image_file_unref(struct image *d, struct file *f);
/* Apply a power failure to the contents of a file. f may be NULL. */
void image_file_cut(struct image *d, struct file *f, enum image_loss loss);

#endif
