/* index_cursor.c - iterates over an index file and verifies its pages. */
#include "bk-bookied/files/index.h"
#include "bk-bookied/files/index_format.h"
#include "bk-bookied/files/index_impl.h"
#include "bk-bookied/io/disk.h"

#include "base/xalloc.h"

#include <errno.h>
#include <stdlib.h>

#define CURSOR_PAGES 64

struct index_cursor {
	const struct index *ix;
	enum index_kind kind;
	/* The file has `n` pages of the kind that this cursor reads, and `next`
	 * is the index of the first unread one. */
	size_t next, n;
	uint8_t *pages;
	/* Page number in the file of the first page in the buffer `pages`. */
	uint32_t first;
	/* `npages` pages are buffered, and `at` is the index of the next one to
	 * decode. */
	unsigned npages, at;
	struct bk_cursor left; /* Unread part of the current page. */
	unsigned nleft;
};

/* Return the page number in the file of the i-th page that the cursor reads. A
 * cursor reads only pages of index entries or only pages of ledger states. */
static uint32_t
page_number(const struct index_cursor *c, size_t i)
{
	return (c->kind == INDEX_ENTRIES ? c->ix->page_keys[i].page :
					   c->ix->state_pages[i]);
}

struct index_cursor *
index_cursor_new(const struct index *ix, enum index_kind kind)
{
	struct index_cursor *c = xcalloc(1, sizeof(*c));

	c->ix = ix;
	c->kind = kind;
	c->n = kind == INDEX_ENTRIES ? ix->npage_keys : ix->nstate_pages;
	c->pages = xmalloc((size_t)CURSOR_PAGES * INDEX_PAGE);
	return (c);
}

void
index_cursor_free(struct index_cursor *c)
{
	if (c == NULL)
		return;
	free(c->pages);
	free(c);
}

/* Read `n` consecutive pages, starting at page `number`. */
static int
read_pages(const struct index *ix, uint32_t number, uint32_t n, uint8_t *pages)
{
	ssize_t got;

	got = disk_read(ix->fd, pages, (size_t)n * INDEX_PAGE,
	    (uint64_t)number * INDEX_PAGE);
	if (got == -1)
		return (-1);
	return ((size_t)got == (size_t)n * INDEX_PAGE ? 0 : disk_damaged());
}

/* Refill the buffer with the next run of consecutive pages. */
static int
cursor_read(struct index_cursor *c)
{
	uint32_t n = 1;

	c->first = page_number(c, c->next);
	while (n < CURSOR_PAGES && c->next + n < c->n &&
	    page_number(c, c->next + n) == c->first + n)
		n++;
	if (read_pages(c->ix, c->first, n, c->pages) == -1)
		return (-1);
	c->next += n;
	c->npages = n;
	c->at = 0;
	return (0);
}

/* Advance to the next page. Return 1 if there is one, 0 if there is none, or -1
 * with errno set. */
static int
cursor_page(struct index_cursor *c)
{
	const uint8_t *page;

	if (c->at == c->npages) {
		if (c->next == c->n)
			return (0);
		if (cursor_read(c) == -1)
			return (-1);
	}
	page = c->pages + (size_t)c->at * INDEX_PAGE;
	if (bk_be32_get(page) !=
		page_checksum(c->ix->seed, c->first + c->at, page) ||
	    bk_be16_get(page + 4) != c->kind)
		return (disk_damaged());
	c->at++;
	c->nleft = bk_be16_get(page + 6);
	bk_cursor_init(&c->left, page + PAGE_HEAD, INDEX_PAGE - PAGE_HEAD);
	return (1);
}

static int
cursor_item(struct index_cursor *c)
{
	int r;

	while (c->nleft == 0) {
		r = cursor_page(c);
		if (r != 1)
			return (r);
	}
	c->nleft--;
	return (1);
}

int
index_cursor_entry(struct index_cursor *c, struct index_entry *location)
{
	int r = cursor_item(c);
	struct bk_bytes bytes;

	if (r != 1)
		return (r);
	bytes = bk_cursor_bytes(&c->left, INDEX_ENTRY_SIZE);
	if (c->left.failed || !index_entry_decode(bytes.data, location))
		return (disk_damaged());
	return (1);
}

int
index_cursor_state(struct index_cursor *c, struct ledger_state *state,
    struct bk_bytes *encoded)
{
	int r = cursor_item(c);

	if (r != 1)
		return (r);
	encoded->data = c->left.p;
	if (!state_decode(&c->left, state))
		return (disk_damaged());
	encoded->len = (size_t)(c->left.p - encoded->data);
	return (1);
}

int
index_entries_of_log(const struct index *ix, uint32_t log,
    struct index_entries *found)
{
	struct index_cursor *c = index_cursor_new(ix, INDEX_ENTRIES);
	struct index_entry location;
	int r = -1;

	while ((r = index_cursor_entry(c, &location)) == 1)
		if (location.log == log)
			index_entries_add(found, &location);
	index_cursor_free(c);
	return (r);
}

int
index_check(const struct index *ix, uint32_t from, uint32_t n,
    uint32_t *damaged_page)
{
	uint8_t page[INDEX_PAGE];

	for (uint32_t i = from; i < ix->npages && i - from < n; i++) {
		*damaged_page = i;
		if (read_pages(ix, i, 1, page) == -1)
			return (-1);
		if (bk_be32_get(page) != page_checksum(ix->seed, i, page))
			return (disk_damaged());
	}
	return (0);
}
