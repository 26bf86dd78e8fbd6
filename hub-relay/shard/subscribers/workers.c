/* workers.c - decides whether a worker may join a shared subscription. */
#include "hub-relay/shard/subscribers/shard_subscribers.h"

bool
is_worker_request(const struct bk_hub_request *r)
{
	return ((r->role & BK_ROLE_WORKER) != 0 &&
	    (r->sub_flags & (BK_SUB_EXTENDED | BK_SUB_LIVE | BK_SUB_QUIET)) ==
		BK_SUB_EXTENDED);
}

/* Return true if every entry of the encoded Map `part` is also in `map`. */
static bool
map_includes(struct bk_bytes map, struct bk_bytes part)
{
	struct bk_bytes key, value, other_key, other_value;
	struct bk_cursor wanted, c;
	bool found = true;

	bk_cursor_init(&wanted, part.data, part.len);
	while (found && bk_hub_map_next(&wanted, &key, &value)) {
		found = false;
		bk_cursor_init(&c, map.data, map.len);
		while (!found && bk_hub_map_next(&c, &other_key, &other_value))
			found = bk_bytes_equal(key, other_key) &&
			    bk_bytes_equal(value, other_value);
	}
	return (found);
}

bool
may_join(const struct shard *s, const struct bk_hub_request *r,
    const struct attachment *a, const struct sub *sub)
{
	struct bk_bytes filter = {NULL, 0};
	struct bk_hub_prefs stored;

	if (a == NULL || client_group(attachment_client(a)) == NULL)
		return (false);
	if ((r->sub_flags & BK_SUB_RESUME) != 0)
		return (true);
	if (bk_hub_prefs_decode(topics_prefs(s->topics, sub), &stored) ==
		BK_OK &&
	    stored.filter.len > 0)
		filter = stored.options;
	return (r->seek == BK_SEEK_NONE &&
	    (!r->prefs.has_filter ||
		(map_includes(filter, r->prefs.options) &&
		    map_includes(r->prefs.options, filter))));
}
