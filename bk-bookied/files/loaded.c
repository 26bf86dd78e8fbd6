/* loaded.c - reads extents into memory and finds entries in them. */
#include "bk-bookied/files/loaded.h"

#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static struct loaded_extent *
loaded_new(const struct index_entry *location, size_t len)
{
	struct loaded_extent *x = xmalloc(sizeof(*x) + len);

	memset(x, 0, sizeof(*x));
	x->refs = 1;
	x->location = *location;
	x->batch = (struct bk_bytes){x->data, len};
	return (x);
}

struct loaded_extent *
loaded_extent_copy(const struct index_entry *location, struct bk_bytes batch)
{
	struct loaded_extent *x = loaded_new(location, batch.len);

	memcpy(x->data, batch.data, batch.len);
	return (x);
}

void
loaded_extent_unref(struct loaded_extent *x)
{
	int saved = errno;

	if (x == NULL || --x->refs > 0)
		return;
	bk_runs_fini(&x->superseded);
	bk_batch_reader_fini(&x->reader);
	free(x);
	errno = saved;
}

static int
read_bytes(const struct log_handle *use, bool may_wait, struct loaded_extent *x)
{
	ssize_t n;

	n = may_wait ?
	    disk_read(use->fd, x->data, x->batch.len, x->location.offset) :
	    disk_read_cached(use->fd, x->data, x->batch.len,
		x->location.offset);
	if (n == -1)
		return (-1);
	if ((size_t)n != x->batch.len)
		return (disk_damaged());
	return (0);
}

/* Read the first `len` bytes of an extent, and verify them with check(). In the
 * result, `batch` points to all bytes read, including the extent's header.
 * Return NULL with errno set on failure. */
static struct loaded_extent *
read_checked(struct logs *logs, const struct index_entry *location, size_t len,
    bool may_wait,
    bool (*check)(struct bk_bytes extent, uint32_t seed,
	const struct index_entry *location))
{
	struct log_handle use;
	struct loaded_extent *x;
	int r, saved;

	if (location->length > EXTENT_LIMIT) {
		errno = EBADMSG;
		return (NULL);
	}
	if (logs_acquire(logs, location->log, may_wait, &use) == -1)
		return (NULL);
	x = loaded_new(location, len);
	r = read_bytes(&use, may_wait, x);
	if (r == 0 && !check(x->batch, use.seed, location))
		r = disk_damaged();
	saved = errno;
	logs_release(logs, &use);
	errno = saved;
	if (r == 0)
		return (x);
	loaded_extent_unref(x);
	return (NULL);
}

/*
 * Convert `old`, an extent in format version 1, to a loaded extent that holds
 * an entry batch. Store the result in *loaded, and release `old`.
 */
static int
convert_v1(struct loaded_extent *old, struct loaded_extent **loaded)
{
	struct bk_buf batch = {0};
	struct loaded_extent *x = NULL;

	if (extent_convert_v1(old->batch, &old->location, &batch) == 0)
		x = loaded_extent_copy(&old->location, bk_buf_content(&batch));
	bk_buf_fini(&batch);
	loaded_extent_unref(old);
	if (x == NULL) {
		errno = ENOMEM;
		return (-1);
	}
	x->was_v1 = true;
	*loaded = x;
	return (0);
}

int
loaded_extent_read(struct logs *logs, const struct index_entry *location,
    bool may_wait, struct loaded_extent **loaded)
{
	struct loaded_extent *x = read_checked(logs, location, location->length,
	    may_wait, extent_check);

	if (x == NULL && (errno == EBADMSG || errno == EIO || errno == ENOENT))
		damage_note(logs_damage(logs), location);
	if (x == NULL)
		return (-1);
	if (extent_is_v1(x->batch))
		return (convert_v1(x, loaded));
	x->batch.data += EXTENT_HEADER;
	x->batch.len -= EXTENT_HEADER;
	*loaded = x;
	return (0);
}

int
loaded_extent_check_head(struct logs *logs, const struct index_entry *location)
{
	struct loaded_extent *x = read_checked(logs, location,
	    extent_head_size(location), true, extent_check_head);

	if (x == NULL)
		return (-1);
	loaded_extent_unref(x);
	return (0);
}

static int
open_batch(struct bk_batch_reader *r, struct bk_zstd *z, struct bk_bytes batch)
{
	enum bk_status status = bk_batch_open(r, z, batch);

	if (status == BK_OK)
		return (0);
	errno = status == BK_ENOMEM ? ENOMEM : EBADMSG;
	return (-1);
}

int
loaded_extent_open(struct loaded_extent *x, struct bk_zstd *z)
{
	if (!x->is_open && open_batch(&x->reader, z, x->batch) == -1)
		return (-1);
	x->is_open = true;
	return (0);
}

const struct bk_batch_entry *
loaded_extent_find(struct loaded_extent *x, int64_t entry_id)
{
	/*
	 * Avoid a seek if the reader's position from the previous call already
	 * gives the result. After a search for a missing id, the reader is at
	 * the next existing entry. Seeking to that same entry would decode the
	 * batch again from its start.
	 */
	if (x->current == NULL || entry_id < x->sought ||
	    entry_id > x->current->header.entry_id)
		x->current = bk_batch_seek(&x->reader, entry_id);
	x->sought = entry_id;
	return (x->current != NULL && x->current->header.entry_id == entry_id ?
		x->current :
		NULL);
}

size_t
loaded_extent_size(const struct loaded_extent *x)
{
	return (sizeof(*x) + x->batch.len + x->reader.decoded.cap);
}

int
loaded_batch_ids(struct bk_bytes batch, struct bk_zstd *z, struct bk_runs *ids)
{
	struct bk_batch_reader reader = {0};
	const struct bk_batch_entry *e;
	int r = open_batch(&reader, z, batch), error = errno;

	while (r == 0 && (e = bk_batch_next(&reader)) != NULL)
		xcheck(
		    bk_runs_add(ids, e->header.entry_id, e->header.entry_id));
	bk_batch_reader_fini(&reader);
	errno = error;
	return (r);
}

int
loaded_extent_ids(struct logs *logs, const struct index_entry *location,
    bool may_wait, struct bk_zstd *z, struct bk_runs *ids)
{
	struct loaded_extent *x;
	int r = 0;

	if (loaded_extent_read(logs, location, may_wait, &x) == -1)
		return (-1);
	if (index_entry_is_dense(location))
		xcheck(bk_runs_add(ids, location->first, location->last));
	else
		r = loaded_batch_ids(x->batch, z, ids);
	loaded_extent_unref(x);
	return (r);
}
