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
/* Create a filter from an encoded Map, which is copied. */
struct filter *filter_new(struct bk_bytes wanted);
/* Return the value of BK_HUB_VIEW_OPTION in an encoded Map, or an empty name. */
struct bk_bytes filter_view_option(struct bk_bytes options);
/* Create a filter that passes every message, and only carries the name of the subscriber
 * whose view a transient attachment has. filter_viewed() returns that name, which is
 * empty for other filters and for NULL. */
struct filter *filter_new_view(struct bk_bytes subscriber);
struct bk_bytes filter_viewed(const struct filter *f);
void filter_free(struct filter *f);
/* Return the encoded Map that the filter was created from. */
struct bk_bytes filter_wanted(const struct filter *f);
/* Return true if an encoded Message passes the filter. */
bool filter_passes(const struct filter *f, struct bk_bytes message);

#endif
