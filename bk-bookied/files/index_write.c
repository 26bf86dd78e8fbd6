/*
 * index_write.c - writes an index file: each page as soon as it is full, then
 * the page table, the Bloom filter and the footer.
 */
#include "bk-bookied/files/bloom.h"
#include "bk-bookied/files/index.h"
#include "bk-bookied/files/index_format.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"
#include "bk-bookied/io/filenames.h"

#include "base/xalloc.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define BUFFER_PAGES 64

/* The page of the index file to which items are being added. */
struct page {
	uint8_t bytes[INDEX_PAGE];
	size_t used;
	unsigned count;
	int64_t ledger_id; /* Ledger of the page's first item. */
	int64_t first;
	/* Highest entry id in this page's extents of the last ledger on the
	 * page. */
	int64_t reach;
};

struct index_writer {
	const char *dir;
	char name[FILENAME_SIZE];
	uint32_t low, high, tier, seed;
	uint64_t position;
	int fd;
	uint64_t written;
	uint8_t *buffer;
	size_t used;
	uint32_t npages;
	struct bk_buf table;
	uint8_t *filter;
	size_t filter_size;
	uint64_t nentries, nledgers;
	struct page locations, states, replaced;
	/* The ledger whose index entries are being written. */
	int64_t ledger_id;
	/*
	 * One record for each finished page of the ledger being written: the
	 * page number (u32) and the page's highest entry id (u64).
	 * first_overlapping_page() searches these records from byte offset
	 * `reach_at`. The pages recorded before that offset cannot overlap any
	 * page that is still to be written.
	 */
	struct bk_buf reaches;
	size_t reach_at;
};

static void
page_reset(struct page *p)
{
	memset(p->bytes, 0, sizeof(p->bytes));
	p->used = PAGE_HEAD;
	p->count = 0;
	p->reach = -1;
}

struct index_writer *
index_writer_new(const char *dir, uint32_t low, uint32_t high, uint32_t tier,
    uint64_t position, size_t nledgers)
{
	char path[PATH_MAX], temporary[FILENAME_SIZE];
	struct index_writer *w = xcalloc(1, sizeof(*w));

	w->dir = dir;
	w->low = low;
	w->high = high;
	w->tier = tier;
	w->position = position;
	w->seed = randombytes_random();
	w->fd = -1;
	w->ledger_id = -1;
	bk_buf_init(&w->table);
	bk_buf_init(&w->reaches);
	page_reset(&w->locations);
	page_reset(&w->states);
	page_reset(&w->replaced);
	w->filter_size = bloom_size(nledgers);
	w->filter = xcalloc(1, w->filter_size);
	w->buffer = xmalloc((size_t)BUFFER_PAGES * INDEX_PAGE);
	filename_index(w->name, low, high);
	filename_temporary(temporary, w->name);
	if (disk_path(path, dir, temporary) == -1)
		goto fail;
	w->fd = disk_open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	if (w->fd != -1)
		return (w);
fail:
	index_writer_abort(w);
	return (NULL);
}

static void
writer_free(struct index_writer *w)
{
	disk_close(w->fd);
	bk_buf_fini(&w->table);
	bk_buf_fini(&w->reaches);
	free(w->filter);
	free(w->buffer);
	free(w);
}

void
index_writer_abort(struct index_writer *w)
{
	char temporary[FILENAME_SIZE];
	int saved = errno;

	if (w == NULL)
		return;
	filename_temporary(temporary, w->name);
	/* A failure is harmless, because the next startup removes the file. */
	if (w->fd != -1)
		(void)disk_remove(w->dir, temporary);
	writer_free(w);
	errno = saved;
}

static int
write_out(struct index_writer *w, const void *data, size_t len)
{
	if (disk_write(w->fd, data, len, w->written) == -1 ||
	    disk_start_writeback(w->fd, w->written, len) == -1)
		return (-1);
	w->written += len;
	return (0);
}

static int
write_buffer(struct index_writer *w)
{
	if (w->used > 0 && write_out(w, w->buffer, w->used) == -1)
		return (-1);
	w->used = 0;
	return (0);
}

/* Return the first page that lists entries of this ledger with ids of at least
 * `first`. Return the current page if there is none. Successive calls pass
 * ascending values of `first`, so each search resumes where the last one
 * stopped. */
static uint32_t
first_overlapping_page(struct index_writer *w, int64_t ledger_id, int64_t first)
{
	const uint8_t *slot;

	if (ledger_id != w->ledger_id)
		return (w->npages);
	for (; w->reach_at < bk_buf_len(&w->reaches); w->reach_at += 12) {
		slot = bk_buf_head(&w->reaches) + w->reach_at;
		if ((int64_t)bk_be64_get(slot + 4) >= first)
			return (bk_be32_get(slot));
	}
	return (w->npages);
}

/* Record that `reach` is the highest entry id of this ledger on the current
 * page. first_overlapping_page() later uses these records to find the pages
 * whose id ranges overlap. */
static void
note_reach(struct index_writer *w, int64_t ledger_id, int64_t reach)
{
	if (ledger_id != w->ledger_id) {
		bk_buf_consume(&w->reaches, bk_buf_len(&w->reaches));
		w->reach_at = 0;
		w->ledger_id = ledger_id;
	}
	xbuf_put_u32(&w->reaches, w->npages);
	xbuf_put_u64(&w->reaches, (uint64_t)reach);
}

static int
finish_page(struct index_writer *w, struct page *p, enum index_kind kind,
    uint32_t from)
{
	bk_be16_put(p->bytes + 4, (uint16_t)kind);
	bk_be16_put(p->bytes + 6, (uint16_t)p->count);
	bk_be32_put(p->bytes, page_checksum(w->seed, w->npages, p->bytes));
	xbuf_put_u64(&w->table, (uint64_t)p->ledger_id);
	xbuf_put_u64(&w->table, (uint64_t)p->first);
	xbuf_put_u32(&w->table, from);
	xbuf_put_u32(&w->table, kind);
	memcpy(w->buffer + w->used, p->bytes, INDEX_PAGE);
	w->used += INDEX_PAGE;
	w->npages++;
	page_reset(p);
	if (w->used == (size_t)BUFFER_PAGES * INDEX_PAGE)
		return (write_buffer(w));
	return (0);
}

static int
finish_entry_page(struct index_writer *w, int64_t last_ledger)
{
	struct page *p = &w->locations;
	uint32_t from = first_overlapping_page(w, p->ledger_id, p->first);

	note_reach(w, last_ledger, p->reach);
	return (finish_page(w, p, INDEX_ENTRIES, from));
}

int
index_writer_entry(struct index_writer *w, const struct index_entry *location)
{
	struct page *p = &w->locations;
	int64_t before = -1;

	if (p->count > 0)
		before =
		    (int64_t)bk_be64_get(p->bytes + p->used - INDEX_ENTRY_SIZE);
	if (p->count == PAGE_ENTRIES && finish_entry_page(w, before) == -1)
		return (-1);
	if (p->count == 0) {
		p->ledger_id = location->ledger_id;
		p->first = location->first;
	}
	if (location->ledger_id != before) {
		bloom_add(w->filter, w->filter_size, location->ledger_id);
		w->nledgers++;
		p->reach = -1;
	}
	if (location->last > p->reach)
		p->reach = location->last;
	index_entry_encode(location, p->bytes + p->used);
	p->used += INDEX_ENTRY_SIZE;
	p->count++;
	w->nentries++;
	return (0);
}

static int
by_index_order(const void *a, const void *b)
{
	return (index_entry_compare(a, b));
}

int
index_writer_entries(struct index_writer *w, struct index_entries *entries)
{
	if (entries->n > 0)
		qsort(entries->items, entries->n, sizeof(*entries->items),
		    by_index_order);
	for (size_t i = 0; i < entries->n; i++)
		if (index_writer_entry(w, &entries->items[i]) == -1)
			return (-1);
	return (0);
}

int
index_writer_state(struct index_writer *w, struct bk_bytes state)
{
	struct page *p = &w->states;

	if (p->used + state.len > INDEX_PAGE &&
	    finish_page(w, p, INDEX_STATES, w->npages) == -1)
		return (-1);
	if (p->count == 0) {
		p->ledger_id = (int64_t)bk_be64_get(state.data);
		p->first = 0;
	}
	memcpy(p->bytes + p->used, state.data, state.len);
	p->used += state.len;
	p->count++;
	return (0);
}

int
index_writer_replaced(struct index_writer *w, uint32_t log)
{
	struct page *p = &w->replaced;

	if (p->count == PAGE_REPLACED &&
	    finish_page(w, p, INDEX_REPLACED, w->npages) == -1)
		return (-1);
	bk_be32_put(p->bytes + p->used, log);
	p->used += 4;
	p->count++;
	return (0);
}

static int
write_footer(struct index_writer *w)
{
	uint8_t footer[FOOTER_SIZE];
	uint32_t sum;

	sum = seeded_crc32c(w->seed, bk_buf_head(&w->table),
	    bk_buf_len(&w->table));
	sum = seeded_crc32c(sum, w->filter, w->filter_size);
	memcpy(footer, FOOTER_MAGIC, 8);
	bk_be32_put(footer + 8, INDEX_VERSION);
	bk_be32_put(footer + 12, w->low);
	bk_be32_put(footer + 16, w->high);
	bk_be32_put(footer + 20, w->tier);
	bk_be32_put(footer + 24, w->seed);
	bk_be32_put(footer + 28, w->npages);
	bk_be64_put(footer + 32, w->nentries);
	bk_be64_put(footer + 40, w->nledgers);
	bk_be64_put(footer + 48, w->position);
	bk_be32_put(footer + 56, (uint32_t)w->filter_size);
	bk_be32_put(footer + 60, sum);
	bk_be32_put(footer + FOOTER_SUM_AT,
	    seeded_crc32c(0, footer, FOOTER_SUM_AT));
	return (write_out(w, footer, sizeof(footer)));
}

static int
write_rest(struct index_writer *w)
{
	struct page *p = &w->locations;

	if (p->count > 0 &&
	    finish_page(w, p, INDEX_ENTRIES,
		first_overlapping_page(w, p->ledger_id, p->first)) == -1)
		return (-1);
	if (w->states.count > 0 &&
	    finish_page(w, &w->states, INDEX_STATES, w->npages) == -1)
		return (-1);
	if (w->replaced.count > 0 &&
	    finish_page(w, &w->replaced, INDEX_REPLACED, w->npages) == -1)
		return (-1);
	if (write_buffer(w) == -1 ||
	    write_out(w, bk_buf_head(&w->table), bk_buf_len(&w->table)) == -1)
		return (-1);
	return (write_out(w, w->filter, w->filter_size) == -1 ?
		-1 :
		write_footer(w));
}

struct index *
index_writer_finish(struct index_writer *w)
{
	char temporary[FILENAME_SIZE];
	struct index *ix;

	if (write_rest(w) == -1) {
		index_writer_abort(w);
		return (NULL);
	}
	filename_temporary(temporary, w->name);
	if (disk_sync(w->fd) == -1 ||
	    disk_rename(w->dir, temporary, w->name) == -1) {
		/* Report a full disk as EIO. The caller would retry after
		 * ENOSPC, and a failed sync must not be retried. */
		if (disk_is_full(errno))
			errno = EIO;
		index_writer_abort(w);
		return (NULL);
	}
	ix = index_open(w->dir, w->low, w->high);
	writer_free(w);
	return (ix);
}
