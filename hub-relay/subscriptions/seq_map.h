/*
 * seq_map.h - maps one producer's sequence numbers to message ids.
 *
 * The map covers the last DEDUP_WINDOW numbers. It consists of runs in which
 * both the number and the id increase by one. If a topic has only one producer,
 * the map is therefore a single run, which requires no allocation.
 */
#ifndef HUB_SEQ_MAP_H
#define HUB_SEQ_MAP_H

#include "base/buf.h"
#include "base/status.h"

#include <stdint.h>

struct older_runs;

struct seq_map {
	/* The newest run of consecutive sequence numbers. Number `first` + i
	 * has message id `id` + i, for each i below `count`. */
	uint64_t first, id;
	/* The earlier runs of consecutive sequence numbers, or NULL if there is
	 * only the newest run. */
	struct older_runs *older;
	uint32_t count; /* length of the newest run; at least 1 */
};

void seq_map_init(struct seq_map *n, uint64_t first, uint64_t id,
    uint32_t count);
void seq_map_fini(struct seq_map *n);
/* Return true if a sequence number is in the map or is too old to be
 * remembered. *id is then its message id, or 0 if the number is too old. */
bool seq_map_seen(const struct seq_map *n, uint64_t number, uint64_t *id);
/* Return the highest sequence number in the map. */
uint64_t seq_map_last(const struct seq_map *n);
/* Map `count` consecutive sequence numbers, starting at `number`, to consecutive
 * message ids, starting at `id`. None of the numbers may be in the map yet. */
void seq_map_add(struct seq_map *n, uint64_t number, uint64_t id,
    uint32_t count);
/* Forget the ranges of sequence numbers that are too old for deduplication. A
 * range is too old if it contains none of the newest DEDUP_WINDOW numbers. */
void seq_map_trim(struct seq_map *n);

/* seq_map_put() appends the encoded map to `out` . seq_map_get() decodes
 * a map from all remaining bytes of `c`. It initializes `n` only if it returns BK_OK.
 */
void seq_map_put(const struct seq_map *n, struct bk_buf *out);
enum bk_status seq_map_get(struct seq_map *n, struct bk_cursor *c);

#endif
