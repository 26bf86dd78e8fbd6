/*
 * flush.c - writes a memtable's entries, sorted by ledger, and then its ledger
 * states. The log is made durable before its index.
 */
#include "bk-bookied/jobs/flush.h"

#include "base/array.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct flush {
	const struct memtable *memtable;
	struct entrylog *log;
	struct index_writer *index;
	/* The entries of the ledger that is being written. */
	struct extent_item *items;
	size_t nitems, cap;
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

/* Load f->items with the first n items, which belong to one ledger. */
static int
gather(struct flush *f, const struct memtable_item *items, size_t n)
{
	if (BK_ARRAY_RESERVE(f->items, f->cap, n) == -1)
		return (-1);
	for (size_t i = 0; i < n; i++) {
		f->items[i].entry_id = (int64_t)items[i].entry_id;
		f->items[i].bytes = memtable_at(f->memtable, items[i].ref);
	}
	f->nitems = n;
	return (0);
}

/* Write f->items as one or more extents. */
static int
write_ledger(struct flush *f, int64_t ledger_id)
{
	struct index_entry location;
	size_t n, size;

	for (size_t i = 0; i < f->nitems; i += n) {
		n = extent_fit(f->items + i, f->nitems - i, &size);
		location = (struct index_entry){.ledger_id = ledger_id};
		if (entrylog_extent(f->log, f->items + i, n, size, &location) ==
			-1 ||
		    index_writer_entry(f->index, &location) == -1)
			return (-1);
	}
	return (0);
}

static int
write_entries(struct flush *f, const struct memtable_item *items, size_t n)
{
	size_t count;

	for (size_t i = 0; i < n; i += count) {
		for (count = 1; i + count < n &&
		     items[i + count].ledger_id == items[i].ledger_id;
		     count++)
			continue;
		if (gather(f, items + i, count) == -1 ||
		    write_ledger(f, (int64_t)items[i].ledger_id) == -1)
			return (-1);
	}
	return (0);
}

static int
write_states(struct flush *f)
{
	uint8_t copy[STATE_MAX];
	struct memtable_item *items;
	struct bk_bytes state;
	size_t n;
	int r = 0;

	if (memtable_states(f->memtable, &items, &n) == -1)
		return (-1);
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
    struct flushed *flushed)
{
	uint32_t number = memtable_number(m);
	struct flush f = {.memtable = m};
	struct memtable_item *items = NULL;
	int r = -1;
	size_t n;

	if (memtable_entries(m, &items, &n) == -1)
		return (-1);
	f.log = entrylog_new(dir, number);
	if (f.log != NULL)
		f.index = index_writer_new(dir, number, number, 0, position,
		    count_ledgers(items, n));
	if (f.index != NULL && write_entries(&f, items, n) == 0 &&
	    write_states(&f) == 0)
		r = finish(&f, dir, position, flushed);
	entrylog_abort(f.log);
	index_writer_abort(f.index);
	free(f.items);
	free(items);
	return (r);
}
