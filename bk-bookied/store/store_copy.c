/*
 * store_copy.c - finds entries in the memtables, and decodes a copy of an entry
 * wherever it is stored.
 *
 * An entry batch in a memtable is decompressed into the extent cache, so that a
 * sequential reader decompresses it only once. The cache is keyed by log number
 * and offset, which such a batch does not have yet. It uses the number of the
 * log to which the memtable will be flushed, and its memtable reference as the
 * offset. This key cannot collide with that of a real extent: the log does not
 * exist until the flush, and the flush clears the cache.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/xalloc.h"

void
store_cache_extent(struct store *s, struct loaded_extent *x)
{
	if (x->location.count > 1 || loaded_extent_size(x) <= EXTENT_MAX)
		cache_put(s->cache, x);
}

const struct memtable *
store_frozen_for(const struct store *s, const struct ledger *l)
{
	if (s->frozen == NULL ||
	    memtable_number(s->frozen) < store_min_log(s, l))
		return (NULL);
	return (s->frozen);
}

void
copy_of_extent(struct copy *copy, struct loaded_extent *x, int64_t entry_id)
{
	x->refs++;
	*copy = (struct copy){.entry_id = entry_id, .extent = x};
}

void
copy_release(struct copy *copy)
{
	loaded_extent_unref(copy->extent);
	copy->extent = NULL;
}

static void
describe_batch(const struct copy *copy, struct index_entry *location)
{
	struct bk_batch_header h = {0};

	(void)bk_batch_peek(memtable_at(copy->memtable, copy->ref), &h);
	extent_describe(&h, location);
	location->log = memtable_number(copy->memtable);
	location->offset = copy->ref;
}

/* Open (verify and decompress) the extent or memtable batch that holds the
 * entry, and store it in copy->extent. `copy` must not refer to a memtable
 * entry that was added singly. */
static int
open_copy(struct store *s, struct copy *copy)
{
	struct index_entry location;

	if (copy->extent != NULL)
		return (loaded_extent_open(copy->extent, &s->zstd));
	describe_batch(copy, &location);
	copy->extent = cache_find_at(s->cache, &location);
	if (copy->extent != NULL) {
		copy->extent->refs++;
		return (0);
	}
	copy->extent = loaded_extent_copy(&location,
	    memtable_at(copy->memtable, copy->ref));
	if (loaded_extent_open(copy->extent, &s->zstd) == -1) {
		copy_release(copy);
		return (-1);
	}
	store_cache_extent(s, copy->extent);
	return (0);
}

static int
find_in(struct store *s, const struct memtable *m, int64_t ledger_id,
    int64_t entry_id, struct copy *copy)
{
	struct index_entry location;

	*copy = (struct copy){.entry_id = entry_id,
	    .memtable = m,
	    .ref = memtable_find(m, ledger_id, entry_id)};
	if (copy->ref == 0 || !memtable_is_batch(m, copy->ref))
		return (copy->ref != 0);
	describe_batch(copy, &location);
	if (index_entry_is_dense(&location))
		return (1);
	if (open_copy(s, copy) == -1)
		return (-1);
	if (loaded_extent_find(copy->extent, entry_id) != NULL)
		return (1);
	copy_release(copy);
	return (0);
}

int
copy_find_unflushed(struct store *s, const struct ledger *l, int64_t entry_id,
    struct copy *copy)
{
	int r = find_in(s, s->active, l->id, entry_id, copy);
	const struct memtable *frozen;

	if (r != 0 || (frozen = store_frozen_for(s, l)) == NULL)
		return (r);
	return (find_in(s, frozen, l->id, entry_id, copy));
}

static bool
is_single(const struct copy *copy)
{
	return (copy->memtable != NULL &&
	    !memtable_is_batch(copy->memtable, copy->ref));
}

int
copy_decode(struct store *s, struct copy *copy, struct bk_batch_entry *e)
{
	const struct bk_batch_entry *found;

	if (is_single(copy))
		return (
		    bk_batch_entry_parse(memtable_at(copy->memtable, copy->ref),
			memtable_time(copy->memtable, copy->ref), e));
	if (open_copy(s, copy) == -1 ||
	    (found = loaded_extent_find(copy->extent, copy->entry_id)) == NULL)
		return (-1);
	*e = *found;
	return (0);
}

int
copy_rebuild(struct store *s, struct copy *copy, struct bk_buf *out,
    int64_t *time_ms)
{
	struct bk_batch_entry e;
	struct bk_bytes entry;

	if (is_single(copy)) {
		entry = memtable_at(copy->memtable, copy->ref);
		*time_ms = memtable_time(copy->memtable, copy->ref);
		xbuf_put(out, entry.data, entry.len);
		return (0);
	}
	if (copy_decode(s, copy, &e) == -1)
		return (-1);
	*time_ms = e.time_ms;
	xcheck(bk_batch_entry_rebuild(&e, out));
	return (0);
}
