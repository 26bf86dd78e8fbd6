/*
 * record.c - keeps the progress of an import in the metadata of ledgers.
 *
 * Each run starts a new page, so it never changes what an earlier one has recorded. A file
 * may thus be in several pages, and its highest offset counts.
 */
#include "bk-add/bk-ship/history/history_impl.h"

#include "base/xalloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define PAGE POSITION_GENERATIONS
/* The key of a page is that of the source, this text and up to five hexadecimal digits. */
#define INFIX ".h"
#define PAGE_MASK 0xfffffU

bool
history_is_key(const char *key)
{
	return (strstr(key, INFIX) != NULL);
}

long
record_page(const struct history *h, const char *key)
{
	size_t len = strlen(h->key);

	if (strncmp(key, h->key, len) != 0 ||
	    strncmp(key + len, INFIX, strlen(INFIX)) != 0)
		return (-1);
	return (
	    (long)(strtoul(key + len + strlen(INFIX), NULL, 16) & PAGE_MASK));
}

static void
page_key(const struct history *h, size_t page, char key[POSITION_KEY_SIZE])
{
	(void)snprintf(key, POSITION_KEY_SIZE, "%.24s" INFIX "%x", h->key,
	    (unsigned)page & PAGE_MASK);
}

void
record_progress(struct history *h, const struct progress *p)
{
	if (h->nrecords == 0 || h->records[h->nrecords - 1].id != p->id) {
		XARRAY_GROW(h->records, h->nrecords);
		h->npages =
		    MAX(h->npages, h->first_page + h->nrecords / PAGE + 1);
		h->nrecords++;
	}
	h->records[h->nrecords - 1] = *p;
	h->records[h->nrecords - 1].inode = record_inode(p->inode);
}

/* These records let a run that is given one of the files find it stored. */
void
record_completion(struct history *h)
{
	h->first_page = h->nrecords = 0;
	for (size_t i = h->n - MIN(h->n, PAGE); i < h->n; i++)
		record_progress(h, &h->files[i].p);
}

/* Write the page that starts with h->records[start]. */
static enum bk_status
write_page(const struct history *h, size_t start, bool is_source,
    struct bk_ledger_meta *m)
{
	/* The search uses this copy of `past` if the source's position lacks it. */
	struct position p = {.horizon.past = h->s->horizon.past,
	    .n = MIN(h->nrecords - start, PAGE)};
	char key[POSITION_KEY_SIZE];

	memcpy(p.generations, h->records + start, p.n * sizeof(*h->records));
	p.current = p.n - 1;
	page_key(h, h->first_page + start / PAGE, key);
	return (is_source ? position_set_source(m, key, "", &p) :
			    position_set(m, key, &p));
}

enum bk_status
history_describe(struct history *h, struct bk_ledger_meta *next)
{
	bool is_reading = h->state == READING && h->current < h->n;
	enum bk_status status = BK_OK;
	char key[POSITION_KEY_SIZE];
	size_t last;

	h->needs_record = is_reading;
	if (is_reading)
		record_progress(h, &h->files[h->current].p);
	for (size_t i = 1;
	     h->first_page == 0 && i < h->npages && status == BK_OK; i++) {
		page_key(h, i, key);
		status = position_remove(next, key);
	}
	if (h->nrecords == 0 || status != BK_OK)
		return (status);
	/* The previous file has ended since the last ledger. Older pages are unchanged. */
	last = (h->nrecords - 1) / PAGE * PAGE;
	for (size_t i = 0; i < last && status == BK_OK; i += PAGE)
		if (h->inherits || i + PAGE == last)
			status = write_page(h, i, false, next);
	return (
	    status == BK_OK ? write_page(h, last, is_reading, next) : status);
}

bool
history_take_record_request(struct history *h)
{
	if (h->state != FINISHED || !h->needs_record)
		return (false);
	h->needs_record = false;
	return (true);
}
