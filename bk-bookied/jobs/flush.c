/*
 * flush.c - writes a memtable's entries, sorted by ledger, and then its ledger
 * states. The log is made durable before its index.
 */
#include "bk-bookied/jobs/flush.h"

#include "bk-bookied/io/disk.h"
#include "bk-bookied/jobs/packer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* How many items ahead the flush prefetches. With many ledgers, consecutive items
 * lie far apart in the memtable. */
#define PREFETCH_ITEMS 8

struct flush {
	const struct memtable *memtable;
	struct entrylog *log;
	struct index_writer *index;
	struct packer packer;
	struct pace *pace;
	/* The next unwritten entry of the entry batch that is being unpacked,
	 * or NULL. A batch is unpacked if individually added entries have ids
	 * within its range, so that all entries can be written in id order. */
	const struct bk_batch_entry *next;
};

/* Count the distinct ledgers in a sorted array of items. */
static size_t
count_ledgers(const struct memtable_item *items, size_t n)
{
	size_t ledgers = 0;

	for (size_t i = 0; i < n; i++)
		if (i == 0 || items[i].ledger_id != items[i - 1].ledger_id)
			ledgers++;
	return (ledgers);
}

static int
on_written(void *arg, const struct index_entry *location)
{
	struct flush *f = arg;

	pace_wait(f->pace, entrylog_bytes(f->log));
	return (index_writer_entry(f->index, location));
}

/* Write the remaining entries of the batch being unpacked (from f->next on)
 * that sort before `item`, or all of them if `item` is NULL. Skip an entry that
 * has the same id as `item`, because `item` replaces it. */
static int
write_interleaved(struct flush *f, const struct memtable_item *item)
{
	for (; f->next != NULL; f->next = bk_batch_next(&f->packer.reader)) {
		const struct bk_entry_header *h = &f->next->header;

		if (item != NULL && item->ledger_id == (uint64_t)h->ledger_id) {
			if (item->entry_id < (uint64_t)h->entry_id)
				break;
			if (item->entry_id == (uint64_t)h->entry_id)
				continue;
		}
		if (packer_batch_entry(&f->packer, f->next) == -1)
			return (-1);
	}
	return (0);
}

/* Write the entry batch items[i]. If individually added entries have ids within
 * its range, only start to unpack the batch, so that write_interleaved() can
 * merge it with those entries. */
static int
write_batch(struct flush *f, const struct memtable_item *items, size_t i,
    size_t n)
{
	struct bk_bytes batch = memtable_at(f->memtable, items[i].ref);
	struct bk_batch_header h = {0};
	bool replaces_first = i > 0 &&
	    items[i - 1].ledger_id == items[i].ledger_id &&
	    items[i - 1].entry_id == items[i].entry_id;

	(void)bk_batch_peek(batch, &h);
	if (!replaces_first &&
	    (i + 1 == n || items[i + 1].ledger_id != items[i].ledger_id ||
		items[i + 1].entry_id > (uint64_t)h.last))
		return (packer_batch(&f->packer, batch));
	if (packer_open(&f->packer, batch) == -1)
		return (-1);
	if (replaces_first)
		(void)bk_batch_next(&f->packer.reader);
	f->next = bk_batch_next(&f->packer.reader);
	return (0);
}

static int
write_entries(struct flush *f, const struct memtable_item *items, size_t n)
{
	const struct memtable *m = f->memtable;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		uint32_t ref = items[i].ref;

		if (i + PREFETCH_ITEMS < n)
			memtable_prefetch_item(m,
			    items[i + PREFETCH_ITEMS].ref);
		if (write_interleaved(f, &items[i]) == -1)
			return (-1);
		if (memtable_is_batch(m, ref))
			r = write_batch(f, items, i, n);
		else
			r = packer_entry(&f->packer, memtable_at(m, ref),
			    memtable_time(m, ref));
	}
	if (r == -1 || write_interleaved(f, NULL) == -1)
		return (-1);
	return (packer_finish(&f->packer));
}

static int
write_states(struct flush *f)
{
	uint8_t copy[STATE_MAX];
	struct memtable_item *items;
	struct bk_bytes state;
	size_t n;
	int r = 0;

	memtable_states(f->memtable, &items, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		state = memtable_at(f->memtable, items[i].ref);
		memcpy(copy, state.data, state.len);
		state_set_log(copy, memtable_number(f->memtable));
		state.data = copy;
		r = entrylog_state(f->log, state);
		if (r == 0)
			r = index_writer_state(f->index, state);
	}
	free(items);
	return (r);
}

static int
finish(struct flush *f, const char *dir, uint64_t position,
    struct flushed *flushed)
{
	struct entrylog_trailer end = {.position = position};
	int r;

	r = entrylog_finish(f->log, &end, &flushed->log_bytes);
	f->log = NULL;
	if (r == -1)
		return (-1);
	flushed->index = index_writer_finish(f->index);
	f->index = NULL;
	if (flushed->index != NULL)
		return (0);
	if (disk_is_full(errno))
		entrylog_drop(dir, memtable_number(f->memtable));
	return (-1);
}

int
flush_memtable(const struct memtable *m, const char *dir, uint64_t position,
    bool compresses, struct pace *pace, struct flushed *flushed)
{
	uint32_t number = memtable_number(m);
	struct flush f = {.memtable = m, .pace = pace};
	struct memtable_item *items = NULL;
	int r = -1;
	size_t n;

	memtable_entries(m, &items, &n);
	f.log = entrylog_new(dir, number);
	f.packer = (struct packer){.log = f.log,
	    .compresses = compresses,
	    .written = on_written,
	    .arg = &f};
	if (f.log != NULL)
		f.index = index_writer_new(dir, number, number, 0, position,
		    count_ledgers(items, n));
	if (f.index != NULL && write_entries(&f, items, n) == 0 &&
	    write_states(&f) == 0)
		r = finish(&f, dir, position, flushed);
	entrylog_abort(f.log);
	index_writer_abort(f.index);
	packer_fini(&f.packer);
	free(items);
	return (r);
}
