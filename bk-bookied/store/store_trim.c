/*
 * store_trim.c - returns memory to the system after a burst of work.
 *
 * Under load, the storage keeps its buffers for reuse. Once the load is light,
 * it frees them. Connections and background jobs may free more memory later, so
 * this is repeated at growing intervals.
 */
#include "bk-bookied/store/store_impl.h"

#include "bk-bookied/io/heap.h"

/* The load is light if fewer bytes than this are added and read between two
 * calls of store_trim_if_due(). */
#define LIGHT_BYTES (UINT64_C(256) * 1024)
/* While the load stays light, spare memory is freed at growing intervals. This
 * is the longest interval, counted in calls of store_trim_if_due(). */
#define INTERVAL_MAX 32

static void
trim(struct store *s)
{
	bk_zstd_fini(&s->zstd);
	bk_batch_reader_fini(&s->added);
	bk_buf_fini(&s->added_entry);
	store_reads_trim(s);
	memtable_trim(s->active);
	journal_trim(s->journal);
	heap_trim();
}

void
store_trim_if_due(struct store *s)
{
	struct store_trim *t = &s->trim;
	uint64_t work = s->stats.add_bytes + t->read_bytes;

	if (work - t->work >= LIGHT_BYTES || s->frozen != NULL)
		t->light = 0;
	else if (t->flushes != s->stats.flushes)
		t->light = 1;
	else
		t->light++;
	t->work = work;
	t->flushes = s->stats.flushes;
	if (t->light > 0 &&
	    ((t->light & (t->light - 1)) == 0 || t->light % INTERVAL_MAX == 0))
		trim(s);
}
