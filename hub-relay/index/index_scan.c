/*
 * index_scan.c - reads a segment of the log entry by entry when its index
 * record is lost. The scan starts at the end of the previous segment, which
 * that segment's index record gives. If that record is unavailable too, the
 * scan starts at the beginning of the ledger.
 */
#include "hub-relay/index/index_impl.h"

#include "hub-relay/index/segment.h"
#include "hub-relay/persistence/copy_table.h"

static log_read_cb on_entry;

static void
read_entry(struct index_scan *scan, struct bk_shard_position pos)
{
	if (pos_compare(pos, scan->segment.pos) >= 0)
		scan->done(scan->arg, BK_OK);
	else
		scan->read = log_read(scan->log, pos, on_entry, scan);
}

static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct index_scan *scan = arg;
	struct entry_reader reader;
	struct record r;

	scan->read = NULL;
	if (status == BK_OK)
		status = entry_open(&reader, entry->payload);
	while (status == BK_OK && (status = entry_next(&reader, &r)) == BK_OK)
		scan->each(scan->arg, &r, entry->pos);
	if (status == BK_ENOENTRY || status == LOG_LOST)
		read_entry(scan, log_next_pos(scan->log, entry->pos));
	else
		scan->done(scan->arg, status);
}

static void
on_previous(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct index_scan *scan = arg;
	struct segment previous;

	scan->read = NULL;
	if (status == BK_OK &&
	    segment_in_entry(entry, scan->number - 1, &previous))
		read_entry(scan, log_next_pos(scan->log, previous.end));
	else
		read_entry(scan,
		    (struct bk_shard_position){scan->segment.low, 0});
}

void
index_scan(struct index *ix, uint32_t number, struct index_scan *scan)
{
	scan->log = ix->log;
	scan->number = number;
	scan->segment = index_segment(ix, number);
	scan->read = log_read(ix->log, index_segment(ix, number - 1).pos,
	    on_previous, scan);
}
