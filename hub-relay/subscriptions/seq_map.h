/*
 * seq_map.h - which ids the messages of one producer got: runs of numbers that
 * got ids in step, as far back as PRODUCER_NUMBERS. A producer that is alone on
 * its topic has one run, however much it sends, and that takes no memory of its
 * own.
 */
#ifndef HUB_NUMBERS_H
#define HUB_NUMBERS_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

struct older_runs;

struct numbers {
	/* The newest run: message first + i got id + i, for i < count. */
	uint64_t first, id;
	struct older_runs *older; /* or NULL */
	uint32_t count;           /* at least 1 */
};

void numbers_init(struct numbers *n, uint64_t first, uint64_t id);
void numbers_fini(struct numbers *n);
/* Whether a number was seen; *id as producers_seen() gives it. */
bool numbers_seen(const struct numbers *n, uint64_t number, uint64_t *id);
/* Add a number that was not seen; 0, or -1 when out of memory. */
int numbers_add(struct numbers *n, uint64_t number, uint64_t id);
/* Free memory of what is too far back. */
void numbers_tidy(struct numbers *n);

/* Append them to out; 0, or -1. get(): what put() gave, up to the end of c; n is
 * initialized when it is BK_OK. */
int numbers_put(const struct numbers *n, struct bk_buf *out);
enum bk_status numbers_get(struct numbers *n, struct bk_cursor *c);

#endif
