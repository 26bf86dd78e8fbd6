/*
 * salvage.c - keeps a shard's state consistent when its replay meets lost entries.
 *
 * The lost records are unknown, so every topic skips as many ids as they could
 * have used. A later message of a topic reveals its true last id again. Later
 * records also reveal topics and subscriptions whose creation was lost. The
 * result depends only on the log, so a repeated replay reaches the same state.
 */
#include "hub-relay/shard_impl.h"

#include "base/log.h"
#include "hub-relay/stretch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define MESSAGE_MIN 16 /* bytes; no REC_MSG is smaller */
#define WARN_MS (INT64_C(7) * 24 * 3600 * 1000)
#define FOUND "lost+found"
#define MAYBE_LOST \
	"subscription not found after the hub lost entries; if it existed, " \
	"its position and unread messages are lost"

void
salvage_search(void *arg, const struct log_entry *entry)
{
	struct shard *s = arg;
	struct snapshot_search *q = &s->search;
	struct entry_reader reader;
	struct stretch stretch;
	struct record r;

	if (entry->lost != 0 || entry_open(&reader, entry->payload) != BK_OK) {
		q->candidate.snapshot.ledger = 0;
		return;
	}
	while (entry_next(&reader, &r) == BK_OK) {
		if (r.type == REC_INDEX &&
		    stretch_open(r.body, &stretch) == BK_OK)
			q->indexed = log_after(s->log, stretch.end);
		if (r.type == REC_SNAP && r.id == 0)
			q->candidate =
			    (struct replay_start){q->indexed, entry->place};
		if (r.type == REC_SNAP && r.last &&
		    q->candidate.snapshot.ledger != 0) {
			s->start = q->candidate;
			q->indexed = entry->place;
		}
	}
}

enum bk_status
salvage_gap(struct shard *s, const struct log_entry *gap)
{
	struct replay *p = &s->replay;
	struct topics *t = s->topics;
	uint64_t ids = gap->lost / MESSAGE_MIN;
	bool first = p->lost.ledger == 0;

	if (first) {
		p->nknown = topics_used(t).numbers;
		p->last_known = calloc(p->nknown + 1, sizeof(*p->last_known));
		if (p->last_known == NULL)
			return (BK_ENOMEM);
	}
	p->lost = s->hold.published = gap->place;
	topics_raise_floor(t, topics_floor(t) + ids);
	for (uint32_t i = topics_next(t, 0); i != TOPIC_NONE;
	     i = topics_next(t, i + 1)) {
		if (first)
			p->last_known[i] = topics_at(t, i)->last;
		topics_at(t, i)->last += ids;
		topics_raise_floor(t, topics_at(t, i)->last);
	}
	return (BK_OK);
}

static enum bk_status
restore_subscription(struct shard *s, uint32_t topic, struct bk_bytes name,
    uint64_t consumed)
{
	if (topics_sub_find(s->topics, topic,
		names_find(s->hub->names, name)) != NULL)
		return (BK_OK);
	if (topics_sub_add(s->topics, topic, name, consumed,
		(struct bk_bytes){NULL, 0}) == NULL)
		return (BK_ENOMEM);
	s->subscriptions++;
	return (BK_OK);
}

/* A message survived but the name of its topic did not. Give the topic a name that
 * maps to this shard, and a subscription that retains its messages. */
static enum bk_status
restore_topic(struct shard *s, const struct record *m)
{
	uint32_t shard = claim_shard(s->claim), attempt = 0;
	struct bk_bytes name;
	char text[40];

	do {
		(void)snprintf(text, sizeof(text),
		    FOUND ".%" PRIu32 ".%" PRIu32, m->topic, attempt++);
		name = bk_text_bytes(text);
	} while (bk_region_shard(&s->hub->region, name) != shard ||
	    topics_find(s->topics, name) != TOPIC_NONE);
	if (topics_put(s->topics, m->topic, name, m->id - 1) == -1)
		return (BK_ENOMEM);
	bk_log(BK_LOG_WARNING,
	    "shard %" PRIu32 ": the name of a topic is lost; read its "
	    "messages with 'hub-sub -s lost+found %s'",
	    shard, text);
	return (
	    restore_subscription(s, m->topic, bk_text_bytes(FOUND), m->id - 1));
}

/* Remove a topic whose REC_FORGET was lost. */
static void
forget_stale(struct shard *s, uint32_t topic)
{
	if (!topics_has(s->topics, topic))
		return;
	s->subscriptions -= topics_at(s->topics, topic)->nsubs;
	shard_forget_topic(s, topic);
}

enum bk_status
salvage_record(struct shard *s, const struct record *r)
{
	const struct replay *p = &s->replay;
	bool known = topics_has(s->topics, r->topic);

	switch (r->type) {
	case REC_INDEX:
		return (index_skip_lost(s->index, r, p->lost) == 0 ? BK_OK :
								     BK_ENOMEM);
	case REC_TOPIC:
		forget_stale(s, r->topic);
		forget_stale(s, topics_find(s->topics, r->name));
		return (BK_OK);
	case REC_MSG:
		topics_raise_floor(s->topics, r->id);
		return (known ? BK_OK : restore_topic(s, r));
	case REC_UNSUB:
	case REC_OPEN:
	case REC_POS:
		if (!known)
			return (BK_ENOENTRY);
		return (restore_subscription(s, r->topic, r->name,
		    r->topic < p->nknown ? p->last_known[r->topic] : 0));
	case REC_FORGET:
	case REC_SUB:
	case REC_KEEP:
		return (known ? BK_OK : BK_ENOENTRY);
	default:
		return (BK_OK);
	}
}

void
salvage_end(struct shard *s)
{
	const struct far_region *f;

	s->loss_ms = shard_clock_ms(s);
	/* A new topic must not inherit a lost topic's ids in other regions. */
	LIST_FOREACH(f, &s->regions.all, next)
		for (uint32_t i = 0; i < f->nlast; i++)
			if (!topics_has(s->topics, i))
				regions_forget_topic(&s->regions, i);
}

void
salvage_warn(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	const char *why = MAYBE_LOST;
	uint32_t topic;

	if (s->loss_ms == 0 || shard_clock_ms(s) - s->loss_ms > WARN_MS ||
	    (r->sub_flags & (BK_SUB_OURS | BK_SUB_LIVE)) != BK_SUB_OURS)
		return;
	topic = topics_find(s->topics, r->topic);
	if (topic == TOPIC_NONE ||
	    topics_sub_find(s->topics, topic,
		names_find(s->hub->names, r->subscriber)) == NULL)
		client_respond(c,
		    &(struct bk_hub_response){.code = BK_HUB_NO_TOPIC,
			.text = bk_text_bytes(why),
			.topic = r->topic,
			.subscriber = r->subscriber});
}
