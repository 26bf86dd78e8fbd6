/*
 * store_redundant.c - decides at startup whether the journal still holds all the
 * contents of an entry log that has no index.
 *
 * A flush stores the journal records that follow the previous flush, up to the
 * position in the log's trailer. The log is redundant if a trial replay finds
 * all those records. A missing manifest record alone would not prove that,
 * because the bookie also uses logs that it had no space to list.
 */
#include "bk-bookied/store/store_impl.h"

#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/journal/replay.h"

static bool
ignore_record(void *arg, const struct journal_record *record)
{
	(void)arg;
	(void)record;
	return (true);
}

/* Return whether the journal is undamaged and holds every batch after
 * `checkpoint`, up to and including `position`. If so, the replay has made those
 * batches durable. */
static bool
journal_holds(const struct store *s, uint64_t checkpoint, uint64_t position)
{
	struct replay_config config = {.checkpoint = checkpoint,
	    .each = ignore_record};
	struct segment_list segments = TAILQ_HEAD_INITIALIZER(segments);
	struct journal_replay_info found = {0};
	enum bk_status status = BK_OK;
	char why[SEGMENT_WHY];

	for (size_t i = 0; status == BK_OK && i < s->verify.njournal; i++)
		status = segment_scan(s->verify.journal[i], &segments, why);
	if (status == BK_OK)
		status = replay_run(&segments, &config, &found, why);
	segment_list_free(&segments);
	return (status == BK_OK && found.first <= checkpoint + 1 &&
	    found.last_skipped <= checkpoint && found.last >= position);
}

bool
store_log_is_redundant(const struct store *s, const char *dir, uint32_t number,
    uint64_t checkpoint)
{
	struct entrylog_scan scan = {0};

	/* A log that compaction or journal replay wrote has position 0, so it
	 * is never considered redundant. */
	return (!s->has_loss && entrylog_scan_file(dir, number, &scan) == 0 &&
	    scan.position > checkpoint &&
	    journal_holds(s, checkpoint, scan.position));
}
