/* pause_prefs.c - the pauses in the preferences of subscriptions and patterns. */
#include "hub-relay/shard/topics/pause_prefs.h"

#include "base/xalloc.h"
#include "crypto/rights.h"

#include <string.h>

struct pause
pause_of(const struct shard *s, uint16_t prefs)
{
	const struct bk_hub_prefs p = topics_decode_prefs(s->topics, prefs);

	return ((struct pause){p.pause_ms, p.paused_at_ms});
}

struct bk_hub_prefs
pause_replace(const struct shard *s, uint16_t prefs, struct pause pause)
{
	struct bk_hub_prefs p = topics_decode_prefs(s->topics, prefs);

	p.pause_ms = pause.ms;
	p.paused_at_ms = pause.at_ms;
	p.parts.len = 0;
	return (p);
}

static void
put_text(struct bk_buf *out, const char *text)
{
	const size_t size = strlen(text) + 1;

	xbuf_put_varint(out, size);
	xbuf_put(out, text, size);
}

void
pause_part_put(struct bk_buf *out, const struct pause_part *p)
{
	put_text(out, p->glob);
	put_text(out, p->grant);
	xbuf_put_varint(out, (uint64_t)p->pause.ms);
	xbuf_put_varint(out, (uint64_t)p->pause.at_ms);
}

static const char *
get_text(struct bk_cursor *c)
{
	const struct bk_bytes b = bk_cursor_bytes(c, bk_cursor_varint(c));

	c->failed = c->failed || b.len == 0 || b.data[b.len - 1] != '\0';
	return ((const char *)b.data);
}

bool
pause_part_next(struct bk_cursor *c, struct pause_part *p)
{
	p->glob = get_text(c);
	p->grant = get_text(c);
	p->pause.ms = (int64_t)bk_cursor_varint(c);
	p->pause.at_ms = (int64_t)bk_cursor_varint(c);
	return (!c->failed);
}

struct bk_cursor
pause_parts(const struct shard *s, const struct pattern *p)
{
	const struct bk_bytes b =
	    topics_decode_prefs(s->topics, p->prefs).parts;
	struct bk_cursor c;

	bk_cursor_init(&c, b.data, b.len);
	return (c);
}

/* Return the longest pause that the subscriber's patterns have for a topic. */
static struct pause
inherited(const struct shard *s, uint32_t topic, uint32_t subscriber)
{
	const struct bk_bytes name = topics_name(s->topics, topic);
	char text[BK_TOPIC_MAX + 1];
	struct pause longest = {0};
	const struct pattern *p;
	struct pause_part part;

	LIST_FOREACH(p, &s->matching.stored, next) {
		struct pause pause;

		if (p->subscriber != subscriber || !pattern_matches(p, name))
			continue;
		memcpy(text, name.data, name.len);
		text[name.len] = '\0';
		pause = pause_of(s, p->prefs);
		for (struct bk_cursor c = pause_parts(s, p);
		     pause_part_next(&c, &part);)
			if (bk_name_matches(part.glob, text) &&
			    bk_name_matches(part.grant, text))
				pause = part.pause;
		if (pause.at_ms + pause.ms > longest.at_ms + longest.ms)
			longest = pause;
	}
	return (longest);
}

int
pause_inherit(struct shard *s, uint32_t topic, uint32_t subscriber)
{
	struct sub *sub = topics_sub_find(s->topics, topic, subscriber);
	const struct bk_hub_prefs prefs =
	    pause_replace(s, sub->prefs, inherited(s, topic, subscriber));
	struct bk_buf encoded = {0};
	int r;

	xcheck(bk_hub_prefs_put(&prefs, &encoded));
	r = topics_set_prefs(s->topics, sub, bk_buf_content(&encoded));
	bk_buf_fini(&encoded);
	return (r);
}

bool
pause_is_inherited(const struct shard *s, uint32_t topic, const struct sub *sub)
{
	return (
	    inherited(s, topic, sub->name).ms == pause_of(s, sub->prefs).ms);
}
