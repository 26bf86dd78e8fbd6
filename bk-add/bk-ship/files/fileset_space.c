/*
 * fileset_space.c - keeps deleted files from filling their file system.
 *
 * When space runs short, the files without unread lines are released first, and then the
 * oldest ones of all sources.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/os/clock.h"
#include "base/xalloc.h"

#include <stdlib.h>
#include <sys/param.h>

#define SPACE_POLL (100 * BK_MS)
/* Space is short if less than this part of the file system is free, and less than
 * RESERVE_MAX. */
#define RESERVE_PART 10
#define RESERVE_MAX (1 << 30)
/* Deleted files are kept if the free space is this many times their size, because their
 * release would hardly help. */
#define NEGLIGIBLE 4
/* While lines are being stored, only this part of the reserve is kept free. */
#define URGENT_PART 4

struct deleted_files {
	struct deleted_file *all;
	size_t n;
};

static void
collect(void *arg, const struct deleted_file *d)
{
	struct deleted_files *files = arg;

	XARRAY_GROW(files->all, files->n);
	files->all[files->n++] = *d;
}

static int
by_release_order(const void *left, const void *right)
{
	const struct deleted_file *a = left, *b = right;

	if (a->file->info.device != b->file->info.device)
		return (ORDER(a->file->info.device, b->file->info.device));
	if (a->has_unread != b->has_unread)
		return (ORDER(a->has_unread, b->has_unread));
	return (ORDER(a->file->info.mtime, b->file->info.mtime));
}

/* Make room on the file system of the first of `n` files. Return how many are on it. */
static size_t
make_room(const struct deleted_file *files, size_t n)
{
	int64_t held = 0, available, total;
	size_t count = 0;

	while (count < n &&
	    files[count].file->info.device == files->file->info.device)
		held += files[count++].file->info.size;
	if (fs_space(files->file->fd, &available, &total) == -1)
		return (count);
	for (size_t i = 0; i < count && available / NEGLIGIBLE < held &&
	     available < MIN(total / RESERVE_PART, RESERVE_MAX);
	     i++) {
		if (files[i].is_in_use ||
		    (files[i].is_queued && files[i].has_unread &&
			available > MIN(total / RESERVE_PART, RESERVE_MAX) /
				URGENT_PART))
			continue;
		available += files[i].file->info.size;
		held -= files[i].file->info.size;
		follow_release_deleted(&files[i]);
	}
	return (count);
}

void
fileset_check_space(void *arg)
{
	struct fileset *set = arg;
	struct deleted_files files = {0};
	struct file *f, *next;

	for (f = TAILQ_FIRST(&set->holders); f != NULL; f = next) {
		next = TAILQ_NEXT(f, holder);
		f->is_holder = f->shipper != NULL &&
		    follow_each_deleted(shipper_reader(f->shipper), collect,
			&files) > 0;
		if (!f->is_holder)
			TAILQ_REMOVE(&set->holders, f, holder);
	}
	if (files.n > 0)
		qsort(files.all, files.n, sizeof(*files.all), by_release_order);
	for (size_t i = 0; i < files.n;)
		i += make_room(files.all + i, files.n - i);
	free(files.all);
	if (!TAILQ_EMPTY(&set->holders))
		watch_schedule(set->all->watch, &set->space,
		    bk_clock_now() + SPACE_POLL);
}

void
file_note_deleted(struct file *f)
{
	struct fileset *set = f->set;

	if (f->is_holder ||
	    follow_each_deleted(shipper_reader(f->shipper), NULL, NULL) == 0)
		return;
	f->is_holder = true;
	TAILQ_INSERT_TAIL(&set->holders, f, holder);
	watch_schedule(set->all->watch, &set->space,
	    bk_clock_now() + SPACE_POLL);
}
