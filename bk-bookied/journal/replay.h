/*
 * replay.h - reads the records of all valid journal batches in order, and
 * distinguishes a torn last write from damage; see bk-disk(5).
 */
#ifndef BOOKIE_REPLAY_H
#define BOOKIE_REPLAY_H

#include "bk-bookied/io/window.h"
#include "bk-bookied/journal/journal.h"
#include "bk-bookied/journal/segment.h"

struct replay_config {
	/* The number of the last batch whose records were flushed to entry
	 * logs. Replay tolerates missing batches up to this number. */
	uint64_t checkpoint;
	bool accept_damage;
	bool (*each)(void *arg, const struct journal_record *record);
	void *arg;
};

/* Validate the batch at `offset` in segment `s`. The window `w` must be open on
 * that segment. If the batch is valid, set *b and *bytes. The bytes are valid
 * until the next call. */
enum batch_verdict replay_read_batch(struct window *w, const struct segment *s,
    uint64_t offset, const uint8_t **bytes, struct batch_info *b);

/*
 * Replay the segments, which must be sorted by epoch. Fill in *found, and each
 * segment's `end` and `last` fields. The result is as for journal_open().
 *
 * Finally, write the last batch again and sync it, because it may have existed
 * only in the page cache. The block after that batch is zeroed, so that no
 * later replay can accept a torn batch there.
 */
enum bk_status replay_run(struct segment_list *segments,
    const struct replay_config *config, struct journal_replay_info *found,
    char why[SEGMENT_WHY]);

#endif
