/*
 * query.c - serves the admin requests that read a topic's state, list a shard's
 * topics and set a retention policy. These requests are extensions to Hedwig's
 * protocol.
 */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"

#include "base/xalloc.h"

#include <string.h>

#define PAGE_BYTES 65536
/* Byte limit for the subscription list in a response. It leaves space for one
 * more subscription and the enclosing fields. */
#define SUBS_MAX (BK_HUB_FRAME_MAX - BK_HUB_PREFS_MAX - 4096)

static void
respond_scratch(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const char *text)
{
	struct bk_hub_response response = {.txn_id = r->txn_id,
	    .result = bk_buf_content(&s->scratch)};

	if (text != NULL)
		response.text = bk_text_bytes(text);
	respond_when_stored(s, c, &response);
}

/* Encode as many of a topic's subscriptions as fit into a response, and set
 * *all if none is left out. Return false if their preferences are corrupt. */
static bool
put_subs(struct shard *s, uint32_t topic, bool *all)
{
	struct sub *subs = topics_subs(s->topics, topic), *sub;
	uint64_t bound = backlog_bound(s->topics, topic);
	uint32_t i, n = topics_at(s->topics, topic)->nsubs;
	struct bk_hub_sub_state state;
	struct backlog b;

	for (i = 0; i < n; i++) {
		sub = &subs[i];
		b = backlog_of(s->topics, topic, sub, bound);
		state = (struct bk_hub_sub_state){
		    .name = intern_text(s->hub->names, sub->name),
		    .consumed = b.consumed,
		    .finished = backlog_finished(&b),
		    .connected = deliver_is_connected(s->deliver, topic, sub),
		};
		if (bk_hub_prefs_decode(topics_prefs(s->topics, sub),
			&state.prefs) != BK_OK)
			return (false);
		xcheck(bk_hub_sub_state_put(&state, &s->scratch2));
		if (bk_buf_len(&s->scratch2) > SUBS_MAX)
			break;
	}
	*all = i == n;
	return (true);
}

enum search_need
query_topic(struct shard *s, struct client *c, const struct bk_hub_request *r,
    const struct deferral *deferral)
{
	uint32_t topic = topics_find(s->topics, r->topic);
	struct retention_policy keep;
	struct bk_hub_topic_state state;
	bool all;

	if (topic == TOPIC_NONE) {
		respond_code(s, c, r->txn_id, BK_HUB_NO_TOPIC, "no such topic");
		return (NEED_NOTHING);
	}
	if (!r->omits_first && (deferral == NULL || !deferral->has_first))
		return (NEED_FIRST_ID);
	keep = topics_policy(s->topics, topic);
	bk_buf_consume(&s->scratch, bk_buf_len(&s->scratch));
	bk_buf_consume(&s->scratch2, bk_buf_len(&s->scratch2));
	if (!put_subs(s, topic, &all)) {
		respond_code(s, c, r->txn_id, BK_HUB_DOWN,
		    "the preferences of a subscription are corrupt");
		return (NEED_NOTHING);
	}
	state = (struct bk_hub_topic_state){
	    .shard = claim_shard(s->claim),
	    .first = deferral != NULL ? deferral->first : 0,
	    .last = topics_at(s->topics, topic)->last,
	    .keep = {keep.age_ms, keep.bytes, keep.count},
	    .subs = bk_buf_content(&s->scratch2),
	};
	xcheck(bk_hub_topic_state_put(&state, &s->scratch));
	respond_scratch(s, c, r,
	    all ? NULL :
		  "the subscription list is truncated: it exceeds the "
		  "response size limit");
	return (NEED_NOTHING);
}

/* Send one page of topic names, with a cursor for the next page. The cursor is
 * the next topic number plus 1, because a cursor of 0 marks the end of the
 * list. The shard's last page tells the client to continue with the next shard,
 * which another hub may own. */
void
query_topics(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct bk_hub_topics_page page = {.shard = claim_shard(s->claim)};
	uint32_t topic = r->cursor == 0 ? 0 : (uint32_t)(r->cursor - 1);
	struct bk_bytes name;

	bk_buf_consume(&s->scratch, bk_buf_len(&s->scratch));
	bk_buf_consume(&s->scratch2, bk_buf_len(&s->scratch2));
	topic = topics_next(s->topics, topic);
	while (topic != TOPIC_NONE && bk_buf_len(&s->scratch2) < PAGE_BYTES) {
		name = topics_name(s->topics, topic);
		xbuf_put_u16(&s->scratch2, (uint16_t)name.len);
		xbuf_put(&s->scratch2, name.data, name.len);
		topic = topics_next(s->topics, topic + 1);
	}
	if (topic != TOPIC_NONE) {
		page.next = (uint64_t)topic + 1;
	} else if (page.shard + 1 < s->hub->region.nshards) {
		page.shard++;
		page.next = 1;
	}
	page.names = bk_buf_content(&s->scratch2);
	xcheck(bk_hub_topics_page_put(&page, &s->scratch));
	respond_scratch(s, c, r, NULL);
}

void
set_retention(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct retention_policy keep = {r->keep.age_ms, r->keep.bytes,
	    r->keep.count};
	uint32_t topic;

	if (keep.age_ms < 0 || keep.bytes < 0 || keep.count < 0) {
		respond_code(s, c, r->txn_id, BK_HUB_MALFORMED,
		    "invalid retention policy: limits must not be "
		    "negative");
		return;
	}
	if (s->is_read_only) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
		return;
	}
	topic = shard_topic(s, r->topic);
	if (topic == TOPIC_NONE) {
		respond_code(s, c, r->txn_id, BK_HUB_DOWN, TOO_MANY_TOPICS);
	} else {
		topics_set_policy(s->topics, topic, &keep);
		retention_record(s->retention, topic,
		    topics_at(s->topics, topic)->last, shard_clock_ms(s), 0);
		(void)shard_put(s,
		    &(struct record){.type = REC_KEEP,
			.topic = topic,
			.keep_age_ms = keep.age_ms,
			.keep_bytes = keep.bytes,
			.keep_count = keep.count});
		respond_code(s, c, r->txn_id, BK_HUB_OK, NULL);
	}
}
