/*
 * image.h - a simulated disk that tracks which changes are durable and can lose
 * the others in a power failure.
 *
 * Written data stays in the page cache until the file is synced. Creating,
 * renaming or removing a name becomes durable when its directory is synced. A
 * power failure keeps an arbitrary subset of the unsynced changes: writes may
 * be reordered and torn at 512-byte boundaries, and names are kept or lost
 * individually, except that a rename is atomic.
 */
#ifndef T_IMAGE_H
#define T_IMAGE_H

#include "t/sim/sim.h"

#include <sys/types.h>

struct image;
struct file;

struct image *image_new(struct sim *s, uint64_t capacity);
void image_free(struct image *d);

/* Open or create a file. Return NULL and set errno on failure. */
struct file *image_open(struct image *d, const char *path, bool create,
    bool truncate);
void image_close(struct image *d, struct file *f);
ssize_t image_read(struct file *f, void *data, size_t len, uint64_t offset);
/* Return -1 with ENOSPC if the file would have to grow and the disk is full. */
ssize_t image_write(struct image *d, struct file *f, const void *data,
    size_t len, uint64_t offset);
int image_allocate(struct image *d, struct file *f, uint64_t size);
/* image_mark() returns the current value of the disk's change counter.
 * image_sync() makes durable the file's changes from before that mark was
 * taken. */
uint64_t image_mark(const struct image *d);
void image_sync(struct file *f, uint64_t mark);
/* Make only the latest write to the file durable, as O_DSYNC does. */
void image_sync_last(struct file *f);
/* Truncate a file. This is durable at once, because no program under test needs
 * the old contents of a file that it truncates. */
void image_truncate(struct image *d, struct file *f, uint64_t size);
uint64_t image_size(const struct file *f);

int image_make_dir(struct image *d, const char *path);
bool image_is_dir(const struct image *d, const char *path, uint64_t *number);
void image_sync_dir(struct image *d, const char *dir, uint64_t mark);
int image_rename(struct image *d, const char *from, const char *to);
int image_unlink(struct image *d, const char *path);
/* Return the name in `dir` that follows `after` in sorted order, or the first
 * name if `after` is NULL. Return NULL at the end of the directory. */
const char *image_next(const struct image *d, const char *dir,
    const char *after);
void image_usage(const struct image *d, uint64_t *total, uint64_t *avail);
/* Make the disk appear full regardless of its usage, or undo that. */
void image_full(struct image *d, bool full);

/* Count the disk's open descriptors. Defined in cluster/syscalls.c. */
size_t open_descriptors(const struct image *d);

/* Simulate a power failure that loses all or a random part of the unsynced
 * changes. */
enum image_loss { IMAGE_LOSE_ALL, IMAGE_LOSE_SOME };
void image_cut(struct image *d, enum image_loss loss);
/* Call fn for every file. */
void image_each(const struct image *d,
    void (*fn)(void *arg, const char *path, struct file *f), void *arg);
/* Call fn for every directory, parents first. */
void image_each_dir(const struct image *d,
    void (*fn)(void *arg, const char *path), void *arg);
/* Remove all files. Directories remain. */
void image_wipe(struct image *d);

#endif
