/* filter.c - matches message headers against a subscription's filter. */
#include "hub-relay/delivery/filter.h"

#include "base/xalloc.h"
#include "wire/hedwig/hedwig_jobs.h"

#include <stdlib.h>
#include <string.h>

struct filter {
	/* Encoded properties to match; points into `map`. */
	struct bk_bytes wanted;
	struct bk_bytes viewed; /* points into `map` too */
	uint8_t map[];
};

bool
filter_known(struct bk_bytes name)
{
	return (name.len == 0 ||
	    bk_bytes_equal(name, bk_text_bytes(BK_HUB_FILTER)));
}

struct filter *
filter_new(struct bk_bytes wanted)
{
	struct filter *f = xmalloc(sizeof(*f) + wanted.len);

	*f = (struct filter){.wanted = {f->map, wanted.len}};
	if (wanted.len != 0)
		memcpy(f->map, wanted.data, wanted.len);
	return (f);
}

struct bk_bytes
filter_view_option(struct bk_bytes options)
{
	struct bk_bytes key, value;
	struct bk_cursor c;

	bk_cursor_init(&c, options.data, options.len);
	while (bk_hub_map_next(&c, &key, &value))
		if (bk_bytes_equal(key, bk_text_bytes(BK_HUB_VIEW_OPTION)))
			return (value);
	return ((struct bk_bytes){NULL, 0});
}

struct filter *
filter_new_view(struct bk_bytes subscriber)
{
	struct filter *f = filter_new(subscriber);

	f->viewed = f->wanted;
	f->wanted.len = 0;
	return (f);
}

struct bk_bytes
filter_viewed(const struct filter *f)
{
	return (f != NULL ? f->viewed : (struct bk_bytes){NULL, 0});
}

void
filter_free(struct filter *f)
{
	free(f);
}

struct bk_bytes
filter_wanted(const struct filter *f)
{
	return (f->wanted);
}

bool
filter_passes(const struct filter *f, struct bk_bytes message)
{
	struct bk_hub_message m;

	if (f->wanted.len == 0)
		return (true);
	return (bk_hub_message_decode(message, &m) == BK_OK &&
	    bk_hub_filter_passes(f->wanted, m.header));
}
