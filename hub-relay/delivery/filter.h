/*
 * filter.h - the hub's only message filter, BK_HUB_FILTER.
 *
 * A message passes if its header has every wanted property with the wanted
 * value.
 */
#ifndef HUB_FILTER_H
#define HUB_FILTER_H

#include "wire/hedwig/hedwig.h"

struct filter;

/* Return true if the hub supports the filter with this name. The supported
 * names are BK_HUB_FILTER and the empty name, which means no filter. */
bool filter_known(struct bk_bytes name);
/* Create a filter from an encoded Map, which is copied. Return NULL when out of
 * memory. */
struct filter *filter_new(struct bk_bytes wanted);
void filter_free(struct filter *f);
/* Return the encoded Map that the filter was created from. */
struct bk_bytes filter_wanted(const struct filter *f);
/* Return true if an encoded Message passes the filter. */
bool filter_passes(const struct filter *f, struct bk_bytes message);

#endif
