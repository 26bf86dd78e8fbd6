/*
 * image_file.c - the contents of a simulated file, as seen in the page cache.
 *
 * Each unsynced write has a record of the old and the new bytes. A power
 * failure undoes all such writes, newest first, and then reapplies those that
 * survive.
 */
#include "t/sim/image_impl.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define PAGE 4096
#define SECTOR 512

static uint8_t *
page_of(struct file *f, uint64_t offset)
{
	size_t i = offset / PAGE;

	if (i >= f->npages) {
		size_t n = i * 2 + 16;

		f->pages =
		    sim_checked(realloc(f->pages, n * sizeof(*f->pages)));
		memset(f->pages + f->npages, 0,
		    (n - f->npages) * sizeof(*f->pages));
		f->npages = n;
	}
	if (f->pages[i] == NULL)
		f->pages[i] = sim_checked(calloc(1, PAGE));
	return (f->pages[i] + offset % PAGE);
}

/* Return the number of bytes from offset to the end of its page, at most
 * len. */
static size_t
in_page(uint64_t offset, size_t len)
{
	size_t n = PAGE - offset % PAGE;

	return (n < len ? n : len);
}

static void
put(struct file *f, uint64_t offset, const uint8_t *data, size_t len)
{
	while (len > 0) {
		size_t n = in_page(offset, len);

		memcpy(page_of(f, offset), data, n);
		data += n;
		offset += n;
		len -= n;
	}
}

static void
get(const struct file *f, uint64_t offset, uint8_t *data, size_t len)
{
	while (len > 0) {
		size_t n = in_page(offset, len), i = offset / PAGE;

		if (i < f->npages && f->pages[i] != NULL)
			memcpy(data, f->pages[i] + offset % PAGE, n);
		else
			memset(data, 0, n);
		data += n;
		offset += n;
		len -= n;
	}
}

static void
change_free(struct file *f, struct change *c)
{
	TAILQ_REMOVE(&f->changes, c, link);
	free(c->before);
	free(c->after);
	free(c);
}

static void
forget_changes(struct file *f)
{
	struct change *c;

	while ((c = TAILQ_FIRST(&f->changes)) != NULL)
		change_free(f, c);
}

void
image_file_unref(struct image *d, struct file *f)
{
	size_t i;

	if (f == NULL || --f->users > 0)
		return;
	d->used -= f->size;
	forget_changes(f);
	for (i = 0; i < f->npages; i++)
		free(f->pages[i]);
	free(f->pages);
	free(f);
}

void
image_close(struct image *d, struct file *f)
{
	image_file_unref(d, f);
}

uint64_t
image_size(const struct file *f)
{
	return (f->size);
}

ssize_t
image_read(struct file *f, void *data, size_t len, uint64_t offset)
{
	if (offset >= f->size)
		return (0);
	if (len > f->size - offset)
		len = (size_t)(f->size - offset);
	get(f, offset, data, len);
	return ((ssize_t)len);
}

static int
grow(struct image *d, struct file *f, uint64_t size)
{
	if (size <= f->size)
		return (0);
	if (d->full || d->used + (size - f->size) > d->capacity) {
		errno = ENOSPC;
		return (-1);
	}
	d->used += size - f->size;
	f->size = size;
	return (0);
}

static struct change *
change_new(struct image *d, struct file *f, uint64_t offset, size_t len)
{
	struct change *c = sim_checked(calloc(1, sizeof(*c)));

	c->when = d->now++;
	c->offset = offset;
	c->len = len;
	c->size_before = f->size;
	TAILQ_INSERT_TAIL(&f->changes, c, link);
	return (c);
}

static bool
is_zero(const uint8_t *data, size_t len)
{
	return (
	    len == 0 || (data[0] == 0 && memcmp(data, data + 1, len - 1) == 0));
}

/* Return whether the range has no allocated pages and so reads as zeros. */
static bool
is_hole(const struct file *f, uint64_t offset, size_t len)
{
	size_t i;

	for (i = offset / PAGE; i * PAGE < offset + len && i < f->npages; i++)
		if (f->pages[i] != NULL)
			return (false);
	return (true);
}

ssize_t
image_write(struct image *d, struct file *f, const void *data, size_t len,
    uint64_t offset)
{
	uint64_t before = f->size;
	struct change *c;

	if (grow(d, f, offset + len) == -1)
		return (-1);
	if (is_hole(f, offset, len) && is_zero(data, len)) {
		change_new(d, f, offset, 0)->size_before = before;
		return ((ssize_t)len);
	}
	c = change_new(d, f, offset, len);
	c->size_before = before;
	c->before = sim_checked(malloc(len + 1));
	c->after = sim_checked(malloc(len + 1));
	get(f, offset, c->before, len);
	memcpy(c->after, data, len);
	put(f, offset, data, len);
	return ((ssize_t)len);
}

int
image_allocate(struct image *d, struct file *f, uint64_t size)
{
	uint64_t before = f->size;

	if (grow(d, f, size) == -1)
		return (-1);
	if (size > before)
		change_new(d, f, before, 0)->size_before = before;
	return (0);
}

void
image_truncate(struct image *d, struct file *f, uint64_t size)
{
	size_t i;

	d->used += size - f->size;
	f->size = size;
	forget_changes(f);
	for (i = (size + PAGE - 1) / PAGE; i < f->npages; i++) {
		free(f->pages[i]);
		f->pages[i] = NULL;
	}
}

uint64_t
image_mark(const struct image *d)
{
	return (d->now);
}

void
image_sync(struct file *f, uint64_t mark)
{
	struct change *c, *next;

	TAILQ_FOREACH_SAFE(c, &f->changes, link, next)
		if (c->when < mark)
			change_free(f, c);
}

void
image_sync_last(struct file *f)
{
	struct change *c = TAILQ_LAST(&f->changes, changes);

	if (c != NULL)
		change_free(f, c);
}

/* Reapply a random part of a write: all, none, a prefix or some sectors. */
static void
keep_some(struct image *d, struct file *f, const struct change *c)
{
	uint64_t how = sim_random(d->sim, 4);
	size_t sectors = c->len / SECTOR + 1, i;
	size_t most = how == 2 ? (size_t)sim_random(d->sim, sectors) : sectors;

	if (how == 0 || c->len == 0)
		/* Lose the whole change. A change of length 0 only extended the
		 * file, and such a change is always lost. */
		return;
	for (i = 0; i < most; i++) {
		size_t at = i * SECTOR;
		size_t n = c->len - at < SECTOR ? c->len - at : SECTOR;

		if (how == 3 && sim_chance(d->sim, 500))
			continue;
		if (n > 0)
			put(f, c->offset + at, c->after + at, n);
	}
	if (c->offset + c->len > f->size)
		f->size = c->offset + c->len;
}

void
image_file_cut(struct image *d, struct file *f, enum image_loss loss)
{
	struct change *c;

	if (f == NULL)
		return;
	d->used -= f->size;
	TAILQ_FOREACH_REVERSE(c, &f->changes, changes, link) {
		if (c->len > 0)
			put(f, c->offset, c->before, c->len);
		f->size = c->size_before;
	}
	if (loss == IMAGE_LOSE_SOME)
		TAILQ_FOREACH(c, &f->changes, link)
			keep_some(d, f, c);
	d->used += f->size;
	forget_changes(f);
}
