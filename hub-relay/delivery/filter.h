/*
 * filter.h - the filter that hubs have: messages whose header has all wanted
 * properties with the wanted values (BK_HUB_FILTER).
 */
#ifndef HUB_FILTER_H
#define HUB_FILTER_H

#include "wire/hedwig.h"

struct filter;

/* Whether a hub has the filter of that name; the empty name is none, and fine. */
bool filter_known(struct bk_bytes name);
/* wanted is an encoded Map, copied; NULL when out of memory. */
struct filter *filter_new(struct bk_bytes wanted);
void filter_free(struct filter *f);
/* message is an encoded Message. */
bool filter_passes(const struct filter *f, struct bk_bytes message);

#endif
