/*
 * seq_map.h - which ids the messages of one producer got: runs of numbers that
 * got ids in step, as far back as DEDUP_WINDOW. A producer that is alone on
 * its topic has one run, however much it sends, and that takes no memory of its
 * own.
 */
#ifndef HUB_SEQ_MAP_H
#define HUB_SEQ_MAP_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

struct older_runs;

struct seq_map {
	/* The newest run: message first + i got id + i, for i < count. */
	uint64_t first, id;
	struct older_runs *older; /* or NULL */
	uint32_t count;           /* at least 1 */
};

void seq_map_init(struct seq_map *n, uint64_t first, uint64_t id);
void seq_map_fini(struct seq_map *n);
/* Whether a number was seen; *id as producers_seen() gives it. */
bool seq_map_seen(const struct seq_map *n, uint64_t number, uint64_t *id);
/* Add a number that was not seen; 0, or -1 when out of memory. */
int seq_map_add(struct seq_map *n, uint64_t number, uint64_t id);
/* Free memory of what is too far back. */
void seq_map_trim(struct seq_map *n);

/* Append them to out; 0, or -1. get(): what put() gave, up to the end of c; n is
 * initialized when it is BK_OK. */
int seq_map_put(const struct seq_map *n, struct bk_buf *out);
enum bk_status seq_map_get(struct seq_map *n, struct bk_cursor *c);

#endif
