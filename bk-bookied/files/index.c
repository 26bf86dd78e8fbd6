/*
 * index.c - opens and searches index files. The Bloom filter and the first key
 * of each page stay in memory. Pages are read and verified on demand.
 */
#include "bk-bookied/files/index.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"
#include "bk-bookied/files/bloom.h"
#include "bk-bookied/files/index_format.h"
#include "bk-bookied/files/index_impl.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"
#include "bk-bookied/io/filenames.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Read a page of an index file. Verify its checksum, and that it holds items of
 * the type `kind`. */
static int
read_page(const struct index *ix, uint32_t number, enum index_kind kind,
    bool may_wait, uint8_t page[INDEX_PAGE])
{
	uint64_t at = (uint64_t)number * INDEX_PAGE;
	ssize_t n;

	n = may_wait ? disk_read(ix->fd, page, INDEX_PAGE, at) :
		       disk_read_cached(ix->fd, page, INDEX_PAGE, at);
	if (n == -1)
		return (-1);
	if (n != INDEX_PAGE ||
	    bk_be32_get(page) != page_checksum(ix->seed, number, page) ||
	    bk_be16_get(page + 4) != kind)
		return (disk_damaged());
	return (0);
}

/* Load a page that lists the entry logs that compaction has replaced. */
static int
load_replaced(struct index *ix, uint32_t number)
{
	alignas(8) uint8_t page[INDEX_PAGE];
	unsigned n;

	if (read_page(ix, number, INDEX_REPLACED, true, page) == -1)
		return (-1);
	n = bk_be16_get(page + 6);
	if (n > PAGE_REPLACED)
		return (disk_damaged());
	for (unsigned i = 0; i < n; i++) {
		XARRAY_GROW(ix->replaced, ix->nreplaced);
		ix->replaced[ix->nreplaced++] =
		    bk_be32_get(page + PAGE_HEAD + (size_t)i * 4);
	}
	return (0);
}

/* Decode one slot of the file's page table, and add the page to the in-memory
 * list for its kind. */
static int
load_slot(struct index *ix, uint32_t page, const uint8_t *slot)
{
	struct page_key *f;

	switch (bk_be32_get(slot + 20)) {
	case INDEX_ENTRIES:
		f = &ix->page_keys[ix->npage_keys++];
		f->ledger_id = (int64_t)bk_be64_get(slot);
		f->first = (int64_t)bk_be64_get(slot + 8);
		f->from = bk_be32_get(slot + 16);
		f->page = page;
		return (0);
	case INDEX_STATES:
		ix->state_pages[ix->nstate_pages++] = page;
		return (0);
	case INDEX_REPLACED:
		return (load_replaced(ix, page));
	default:
		return (disk_damaged());
	}
}

/* Decode `table`, which holds the file's page table followed by its Bloom
 * filter. */
static int
load_table(struct index *ix, const uint8_t *table)
{
	const uint8_t *slot = table;

	ix->page_keys =
	    malloc((ix->npages + (size_t)1) * sizeof(*ix->page_keys));
	ix->state_pages =
	    malloc((ix->npages + (size_t)1) * sizeof(*ix->state_pages));
	ix->filter = malloc(ix->filter_size);
	if (ix->page_keys == NULL || ix->state_pages == NULL ||
	    ix->filter == NULL)
		return (-1);
	for (uint32_t i = 0; i < ix->npages; i++, slot += TABLE_SLOT)
		if (load_slot(ix, i, slot) == -1)
			return (-1);
	memcpy(ix->filter, table + (size_t)ix->npages * TABLE_SLOT,
	    ix->filter_size);
	return (0);
}

static int
read_table(struct index *ix, uint64_t size, uint32_t sum)
{
	size_t table_size = (size_t)ix->npages * TABLE_SLOT;
	size_t len = table_size + ix->filter_size;
	uint64_t at = (uint64_t)ix->npages * INDEX_PAGE;
	uint8_t *table;
	ssize_t n;
	int r = -1;

	if (at + len + FOOTER_SIZE != size || ix->filter_size == 0 ||
	    ix->filter_size % BLOOM_BLOCK != 0 || len > INT32_MAX)
		return (disk_damaged());
	table = malloc(len);
	if (table == NULL)
		return (-1);
	n = disk_read(ix->fd, table, len, at);
	if (n >= 0 &&
	    ((size_t)n != len ||
		seeded_crc32c(seeded_crc32c(ix->seed, table, table_size),
		    table + table_size, ix->filter_size) != sum))
		r = disk_damaged();
	else if (n >= 0)
		r = load_table(ix, table);
	free(table);
	return (r);
}

static int
read_footer(struct index *ix)
{
	uint8_t footer[FOOTER_SIZE];
	struct stat st;
	ssize_t n;

	if (fstat(ix->fd, &st) == -1)
		return (-1);
	if (st.st_size < FOOTER_SIZE)
		return (disk_damaged());
	n = disk_read(ix->fd, footer, sizeof(footer),
	    (uint64_t)st.st_size - FOOTER_SIZE);
	if (n == -1)
		return (-1);
	if (n != FOOTER_SIZE || memcmp(footer, FOOTER_MAGIC, 8) != 0 ||
	    bk_be32_get(footer + FOOTER_SUM_AT) !=
		seeded_crc32c(0, footer, FOOTER_SUM_AT))
		return (disk_damaged());
	if (bk_be32_get(footer + 8) != INDEX_VERSION) {
		errno = ENOTSUP;
		return (-1);
	}
	if (bk_be32_get(footer + 12) != ix->low ||
	    bk_be32_get(footer + 16) != ix->high)
		return (disk_damaged());
	ix->size = (uint64_t)st.st_size;
	ix->tier = bk_be32_get(footer + 20);
	ix->seed = bk_be32_get(footer + 24);
	ix->npages = bk_be32_get(footer + 28);
	ix->nledgers = bk_be64_get(footer + 40);
	ix->position = bk_be64_get(footer + 48);
	ix->filter_size = bk_be32_get(footer + 56);
	return (read_table(ix, (uint64_t)st.st_size, bk_be32_get(footer + 60)));
}

struct index *
index_open(const char *dir, uint32_t low, uint32_t high)
{
	char path[PATH_MAX], name[FILENAME_SIZE];
	struct index *ix = xcalloc(1, sizeof(*ix));
	int saved;

	ix->refs = 1;
	ix->dir = dir;
	ix->low = low;
	ix->high = high;
	ix->fd = -1;
	filename_index(name, low, high);
	if (disk_path(path, dir, name) == 0)
		ix->fd = disk_open(path, O_RDONLY, 0);
	if (ix->fd != -1 && read_footer(ix) == 0)
		return (ix);
	saved = errno;
	index_unref(ix);
	errno = saved;
	return (NULL);
}

struct index *
index_ref(struct index *ix)
{
	atomic_fetch_add(&ix->refs, 1);
	return (ix);
}

void
index_unref(struct index *ix)
{
	if (ix == NULL || atomic_fetch_sub(&ix->refs, 1) > 1)
		return;
	disk_close(ix->fd);
	free(ix->page_keys);
	free(ix->state_pages);
	free(ix->replaced);
	free(ix->filter);
	free(ix);
}

const char *
index_dir(const struct index *ix)
{
	return (ix->dir);
}

uint32_t
index_low(const struct index *ix)
{
	return (ix->low);
}

uint32_t
index_high(const struct index *ix)
{
	return (ix->high);
}

uint32_t
index_tier(const struct index *ix)
{
	return (ix->tier);
}

uint64_t
index_position(const struct index *ix)
{
	return (ix->position);
}

uint64_t
index_ledgers(const struct index *ix)
{
	return (ix->nledgers);
}

uint32_t
index_pages(const struct index *ix)
{
	return (ix->npages);
}

const uint32_t *
index_replaced(const struct index *ix, size_t *n)
{
	*n = ix->nreplaced;
	return (ix->replaced);
}

void
index_entries_add(struct index_entries *r, const struct index_entry *location)
{
	XARRAY_RESERVE(r->items, r->cap, r->n + 1);
	r->items[r->n++] = *location;
}

static int
by_offset(const void *a, const void *b)
{
	const struct index_entry *x = a, *y = b;

	return (x->offset < y->offset ? -1 : x->offset > y->offset);
}

void
index_entries_sort_by_offset(struct index_entries *locations)
{
	if (locations->n > 0)
		qsort(locations->items, locations->n, sizeof(*locations->items),
		    by_offset);
}

bool
index_entries_have_offset(const struct index_entries *entries, uint32_t offset)
{
	struct index_entry key = {.offset = offset};

	return (entries->n > 0 &&
	    bsearch(&key, entries->items, entries->n, sizeof(key), by_offset) !=
		NULL);
}

void
index_entries_fini(struct index_entries *r)
{
	free(r->items);
	*r = (struct index_entries){0};
}

static int
newest_first(const void *a, const void *b)
{
	const struct index *const *x = a, *const *y = b;

	return ((*x)->high > (*y)->high ? -1 : (*x)->high < (*y)->high);
}

uint64_t
index_max_position(struct index *const *files, size_t n)
{
	uint64_t position = 0;

	for (size_t i = 0; i < n; i++)
		if (index_position(files[i]) > position)
			position = index_position(files[i]);
	return (position);
}

void
index_sort(struct index **files, size_t n)
{
	if (n > 0)
		qsort(files, n, sizeof(struct index *), newest_first);
}

void
index_damage_add(struct index_damage *range, bool *is_set, int64_t low,
    int64_t high)
{
	if (!*is_set || low < range->low)
		range->low = low;
	if (!*is_set || high > range->high)
		range->high = high;
	*is_set = true;
}

/* Functions that search an index file. */

/* Return the last page whose first key is at most (ledger_id, entry_id), or
 * -1. */
static ssize_t
page_for(const struct index *ix, int64_t ledger_id, int64_t entry_id)
{
	const struct page_key *keys = ix->page_keys;
	size_t next = BK_LOWER_BOUND(i, 0, ix->npage_keys,
	    keys[i].ledger_id < ledger_id ||
		(keys[i].ledger_id == ledger_id && keys[i].first <= entry_id));

	return ((ssize_t)next - 1);
}

/* Append to `found` the page's index entries that match the ledger, the entry
 * id range and `min_log`. */
static int
match_page(const uint8_t *page, int64_t ledger_id, int64_t first, int64_t last,
    uint32_t min_log, struct index_entries *found)
{
	unsigned n = bk_be16_get(page + 6);
	const uint8_t *p = page + PAGE_HEAD;
	struct index_entry location;

	if (n > PAGE_ENTRIES)
		return (disk_damaged());
	for (; n > 0; n--, p += INDEX_ENTRY_SIZE) {
		if ((int64_t)bk_be64_get(p) != ledger_id)
			continue;
		if (!index_entry_decode(p, &location))
			return (disk_damaged());
		if (location.first <= last && location.last >= first &&
		    location.log >= min_log)
			index_entries_add(found, &location);
	}
	return (0);
}

static void
ledger_range(const struct index *ix, size_t key_index,
    struct index_damage *damage)
{
	damage->low = ix->page_keys[key_index].ledger_id;
	damage->high = key_index + 1 < ix->npage_keys ?
	    ix->page_keys[key_index + 1].ledger_id :
	    INT64_MAX;
}

void
index_page_ledgers(const struct index *ix, uint32_t page,
    struct index_damage *damage)
{
	*damage = (struct index_damage){0, -1};
	for (size_t i = 0; i < ix->npage_keys; i++)
		if (ix->page_keys[i].page == page) {
			ledger_range(ix, i, damage);
			return;
		}
}

int
index_find(const struct index *ix, int64_t ledger_id, int64_t first,
    int64_t last, uint32_t min_log, bool may_wait, struct index_entries *found,
    struct index_damage *damage)
{
	alignas(8) uint8_t page[INDEX_PAGE];
	ssize_t at, begin;

	if (ix->high < min_log || ix->npage_keys == 0 ||
	    !bloom_may_contain(ix->filter, ix->filter_size, ledger_id))
		return (0);
	at = page_for(ix, ledger_id, last);
	begin = page_for(ix, ledger_id, first);
	if (begin < 0)
		begin = 0;
	for (; at >= 0; at--) {
		if (at < begin &&
		    (ix->page_keys[begin].ledger_id != ledger_id ||
			ix->page_keys[at].page < ix->page_keys[begin].from))
			break;
		if (read_page(ix, ix->page_keys[at].page, INDEX_ENTRIES,
			may_wait, page) == -1 ||
		    match_page(page, ledger_id, first, last, min_log, found) ==
			-1) {
			ledger_range(ix, (size_t)at, damage);
			return (-1);
		}
	}
	return (0);
}
