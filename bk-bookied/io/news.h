/*
 * news.h - damage is met again at each read: a place is told once a minute.
 */
#ifndef BOOKIE_NEWS_H
#define BOOKIE_NEWS_H

#include <stdbool.h>
#include <stdint.h>

struct news;

/* NULL with errno ENOMEM. */
struct news *news_new(void);
void news_free(struct news *n);
/* Whether the place, by two numbers, was not told in the last minute; it counts
 * as told now. On any thread. */
bool news_is(struct news *n, uint64_t a, uint64_t b);

#endif
