/*
 * prefs.c - merges the preferences of a SUBSCRIBE into the stored ones.
 *
 * Each given preference replaces the stored value. Options are merged key by
 * key, except that a request that names a filter replaces all stored options.
 */
#include "hub-relay/shard/subscribers/shard_subscribers.h"

#include "base/xalloc.h"

/* The smallest delivery window (limit on unconsumed messages) for Apache's
 * client. That client sends a CONSUME only for every fifth message, so a
 * smaller window would stall it. */
#define WINDOW_MIN 5

static bool
map_has(struct bk_bytes map, struct bk_bytes key)
{
	struct bk_bytes k, v;
	struct bk_cursor at;

	bk_cursor_init(&at, map.data, map.len);
	while (bk_hub_map_next(&at, &k, &v))
		if (bk_bytes_equal(k, key))
			return (true);
	return (false);
}

/* Append the merged options to `out`: first those of `old` whose keys are not
 * in `given`, and then all of `given`. */
static void
merge_options(struct bk_bytes old, struct bk_bytes given, struct bk_buf *out)
{
	struct bk_bytes k, v;
	struct bk_cursor at;

	bk_cursor_init(&at, old.data, old.len);
	while (bk_hub_map_next(&at, &k, &v))
		if (!map_has(given, k))
			xcheck(bk_hub_map_put(out, k, v));
	xbuf_put(out, given.data, given.len);
}

void
prefs_merge(struct shard *s, struct bk_bytes old,
    const struct bk_hub_prefs *given, bool creates, struct bk_hub_prefs *merged)
{
	if (bk_hub_prefs_decode(old, merged) != BK_OK)
		*merged = (struct bk_hub_prefs){.has_bound = false};
	if (given->has_filter)
		merged->has_options = false;
	if (given->has_options && given->options.len > 0) {
		bk_buf_consume(&s->scratch2, bk_buf_len(&s->scratch2));
		if (!merged->has_options)
			merged->options.len = 0;
		merge_options(merged->options, given->options, &s->scratch2);
		merged->has_options = true;
		merged->options = bk_buf_content(&s->scratch2);
	}
	if (given->has_bound) {
		merged->has_bound = true;
		merged->bound = given->bound;
	}
	if (given->has_filter) {
		merged->has_filter = true;
		merged->filter = given->filter;
	}
	if (given->has_per_topic &&
	    !(given->keeps_per_topic && merged->has_per_topic)) {
		merged->has_per_topic = true;
		merged->per_topic = given->per_topic;
	}
	/* Consumers free a full disk, so a new window must not need a write. It
	 * applies to the attachment all the same. */
	if (given->has_window && !s->is_read_only) {
		merged->has_window = true;
		merged->window = given->window;
	}
	/* For the same reason, a read-only shard ignores a request to set the mark. */
	const bool ignores_mark = given->is_encrypted && s->is_read_only;

	if (creates || (given->sets_encrypted && !ignores_mark))
		merged->is_encrypted = given->is_encrypted;
	bk_buf_consume(&s->scratch, bk_buf_len(&s->scratch));
	xcheck(bk_hub_prefs_put(merged, &s->scratch));
}

void
prefs_apply(const struct bk_hub_prefs *prefs, const struct bk_hub_prefs *given,
    struct attachment_params *p)
{
	p->filtered = prefs->has_filter && prefs->filter.len > 0;
	p->options = prefs->options;
	p->window = prefs->has_window ? prefs->window : 0;
	if (given->has_window)
		p->window = given->window;
	if (!p->is_native && p->window > 0 && p->window < WINDOW_MIN)
		p->window = WINDOW_MIN;
}

bool
prefs_store(struct shard *s, uint32_t topic, struct sub *sub,
    const struct bk_hub_prefs *prefs)
{
	struct record r = {.type = REC_SUB,
	    .topic = topic,
	    .name = intern_text(s->hub->names, sub->name),
	    .id = topics_consumed(s->topics, topic, sub),
	    .open = (sub->flags & SUB_OPEN) != 0};

	bk_buf_consume(&s->scratch, bk_buf_len(&s->scratch));
	xcheck(bk_hub_prefs_put(prefs, &s->scratch));
	r.body = bk_buf_content(&s->scratch);
	if (bk_bytes_equal(r.body, topics_prefs(s->topics, sub)))
		return (true);
	if (topics_set_prefs(s->topics, sub, r.body) == -1)
		return (false);
	if (!s->is_read_only)
		(void)shard_put(s, &r);
	return (true);
}
