/* filter.c - matches message headers against a subscription's filter. */
#include "hub-relay/delivery/filter.h"

#include <stdlib.h>
#include <string.h>

struct filter {
	/* Encoded properties to match; points into `map`. */
	struct bk_bytes wanted;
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
	struct filter *f = malloc(sizeof(*f) + wanted.len);

	if (f == NULL)
		return (NULL);
	*f = (struct filter){.wanted = {f->map, wanted.len}};
	if (wanted.len != 0)
		memcpy(f->map, wanted.data, wanted.len);
	return (f);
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

	return (bk_hub_message_decode(message, &m) == BK_OK &&
	    bk_hub_filter_passes(f->wanted, m.header));
}
