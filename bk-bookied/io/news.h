/*
 * news.h - limits corruption reports to one per location per minute. Without
 * it, every read of a corrupt location would log an error.
 */
#ifndef BOOKIE_NEWS_H
#define BOOKIE_NEWS_H

#include <stdbool.h>
#include <stdint.h>

struct news;

/* Return NULL if memory runs out. */
struct news *news_new(void);
void news_free(struct news *n);
/*
 * Return whether the location identified by a and b should be reported now, and
 * if so record the report. Any thread may call this.
 */
bool news_is(struct news *n, uint64_t a, uint64_t b);

#endif
