/*
 * query_subs.c - lists a shard's subscriptions, one page at a time.
 *
 * Each subscription is one row of a page. The rows are first filled from
 * memory. The time of each row's oldest unconsumed message is then read from
 * the log, for all rows in parallel. A page ends between two topics if
 * possible, because the order of a topic's subscriptions may change before the
 * next page is requested.
 *
 * The cursor has the next topic number plus 1 in its upper 32 bits, and the
 * index of the next subscription in its lower 32 bits. The cursor in a shard's
 * last page refers to the start of the next shard. Every shard has the same
 * stored patterns, so they are listed only once, before the first topic.
 */
#include "hub-relay/index/lookup.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>

/* Once a page holds PAGE_BYTES bytes, it ends after the current topic. Once it
 * holds PAGE_BYTES_MAX bytes, it ends even in the middle of a topic's
 * subscriptions. */
#define PAGE_BYTES ((size_t)64 << 10)
#define PAGE_BYTES_MAX ((size_t)512 << 10)
#define LOOKUPS_MAX 128 /* maximum messages read for one page */
#define SCAN_MAX 65536  /* maximum topics examined for one page */
/* The list starts with the stored patterns. A cursor below this value is the
 * index of the next pattern, and a higher cursor refers to a topic. */
#define TOPICS_START (UINT64_C(1) << 32)

struct page {
	struct shard *s;
	struct deferred *request;
	struct client *client;
	uint64_t txn_id, next;
	/* The encoded subscriptions. Until the message times have been read,
	 * each row's field oldest_ms is a placeholder: 1 plus an index into
	 * `lookups` and `times`, or 0 if no time is needed. */
	struct bk_buf rows;
	bool failed; /* Some preferences are corrupt. */
	size_t nlookups, pending;
	struct lookup lookups[LOOKUPS_MAX];
	int64_t times[LOOKUPS_MAX];
};

static void
page_free(void *job)
{
	struct page *p = job;

	for (size_t i = 0; i < p->nlookups; i++)
		lookup_fini(&p->lookups[i]);
	bk_buf_fini(&p->rows);
	free(p);
}

/* Fill in the time of each subscription's oldest unconsumed message, send the
 * page, and free it. */
static void
respond(struct page *p)
{
	struct bk_hub_topics_page page = {.shard = claim_shard(p->s->claim),
	    .next = p->next};
	struct bk_buf rows = {0}, result = {0};
	struct bk_hub_sub_state row;
	struct bk_cursor c;

	bk_cursor_init(&c, bk_buf_head(&p->rows), bk_buf_len(&p->rows));
	while (bk_hub_sub_state_next(&c, &row)) {
		if (row.oldest_ms != 0)
			row.oldest_ms = p->times[row.oldest_ms - 1];
		xcheck(bk_hub_sub_state_put(&row, &rows));
	}
	page.names = bk_buf_content(&rows);
	if (page.next == 0 && page.shard + 1 < p->s->hub->region.nshards) {
		page.shard++;
		page.next = TOPICS_START;
	}
	if (p->failed) {
		respond_code(p->s, p->client, p->txn_id, BK_HUB_DOWN,
		    "the preferences of a subscription are corrupt");
	} else {
		xcheck(bk_hub_topics_page_put(&page, &result));
		respond_when_stored(p->s, p->client,
		    &(struct bk_hub_response){.txn_id = p->txn_id,
			.result = bk_buf_content(&result)});
	}
	bk_buf_fini(&rows);
	bk_buf_fini(&result);
	deferred_free(p->request);
}

static void
on_lookup(struct lookup *l, enum bk_status status)
{
	struct page *p = l->arg;
	struct record m;

	if (status == BK_OK && lookup_next(l, &m))
		p->times[l - p->lookups] = m.time_ms;
	else if (status == BK_ENOENTRY && has_unstored_records(p->s))
		p->times[l - p->lookups] = shard_clock_ms(p->s);
	if (--p->pending == 0)
		respond(p);
}

/* Start looking up a message's time, unless the page already has a lookup for
 * that message. Return 1 plus the index of the lookup. */
static int64_t
request_time(struct page *p, uint32_t topic, uint64_t id)
{
	struct lookup *l;

	for (size_t i = p->nlookups; i > 0 && p->lookups[i - 1].topic == topic;
	     i--)
		if (p->lookups[i - 1].id == id)
			return ((int64_t)i);
	l = &p->lookups[p->nlookups++];
	*l = (struct lookup){.log = p->s->log,
	    .index = p->s->index,
	    .topic = topic,
	    .done = on_lookup,
	    .arg = p};
	lookup_start(l, id);
	p->pending++;
	return ((int64_t)p->nlookups);
}

/* Add a topic's subscriptions to the page, starting at index `i`. If they do
 * not all fit, set the cursor for the next page and return false. */
static bool
put_topic(struct page *p, uint32_t topic, uint32_t i)
{
	const struct shard *s = p->s;
	const struct topic *t = topics_at(s->topics, topic);
	struct sub *subs = topics_subs(s->topics, topic);
	uint64_t bound = backlog_bound(s->topics, topic);
	struct backlog b;
	struct bk_hub_sub_state row = {.topic = topics_name(s->topics, topic)};
	const struct client *client;

	for (; i < t->nsubs; i++) {
		if (p->nlookups == LOOKUPS_MAX ||
		    bk_buf_len(&p->rows) >= PAGE_BYTES_MAX) {
			p->next = (topic + 1) * TOPICS_START + i;
			return (false);
		}
		row.name = intern_text(s->hub->names, subs[i].name);
		b = backlog_of(s->topics, topic, &subs[i], bound);
		p->failed |=
		    bk_hub_prefs_decode(topics_prefs(s->topics, &subs[i]),
			&row.prefs) != BK_OK;
		row.consumed = b.consumed;
		row.finished = backlog_finished(&b);
		row.lag = backlog_count(&b);
		client = deliver_client_of(s->deliver, topic, &subs[i]);
		row.connected = client != NULL;
		row.shared = client != NULL && client_group(client) != NULL;
		row.kind = match_covers(s, subs[i].name, row.topic) ?
		    BK_KIND_MATCHED :
		    BK_KIND_NAMED;
		row.oldest_ms = row.lag > 0 ?
		    request_time(p, topic, backlog_next(&b, 0)) :
		    0;
		xcheck(bk_hub_sub_state_put(&row, &p->rows));
	}
	return (true);
}

static void
put_topics(struct page *p, uint64_t cursor)
{
	const struct topics *topics = p->s->topics;
	uint32_t start = (uint32_t)(cursor / TOPICS_START - 1), n = 0;

	for (uint32_t topic = topics_next(topics, start); topic != TOPIC_NONE;
	     topic = topics_next(topics, topic + 1)) {
		if (n++ == SCAN_MAX || bk_buf_len(&p->rows) >= PAGE_BYTES ||
		    (p->nlookups > 0 &&
			p->nlookups + topics_at(topics, topic)->nsubs >
			    LOOKUPS_MAX)) {
			p->next = (topic + 1) * TOPICS_START;
			return;
		}
		if (!put_topic(p, topic, topic == start ? (uint32_t)cursor : 0))
			return;
	}
}

/* Add the stored patterns to the page, starting at index `skip`. If they do not
 * all fit, set the cursor for the next page and return false. */
static bool
put_patterns(struct page *p, uint64_t skip)
{
	struct bk_hub_sub_state row = {.kind = BK_KIND_PATTERN};
	const struct shard *s = p->s;
	const struct pattern *pattern;
	uint64_t n = 0;

	LIST_FOREACH(pattern, &s->matching.stored, next) {
		if (bk_buf_len(&p->rows) >= PAGE_BYTES) {
			p->next = n;
			return (false);
		}
		if (n++ < skip || match_is_repeated(s, pattern))
			continue;
		row.topic = bk_text_bytes(pattern->glob);
		row.name = intern_text(s->hub->names, pattern->subscriber);
		p->failed |= bk_hub_prefs_decode(match_prefs(s, pattern),
				 &row.prefs) != BK_OK;
		row.connected = watch_is_connected(s, pattern);
		xcheck(bk_hub_sub_state_put(&row, &p->rows));
	}
	return (true);
}

void
query_subscriptions(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	struct page *p = xcalloc(1, sizeof(*p));
	struct deferred *request = defer_for_job(s, c, r, page_free, p);

	if (request == NULL)
		return;
	p->s = s;
	p->request = request;
	p->client = c;
	p->txn_id = r->txn_id;
	if (r->cursor >= TOPICS_START)
		put_topics(p, r->cursor);
	else if (put_patterns(p, r->cursor))
		put_topics(p, TOPICS_START);
	if (p->pending == 0)
		respond(p);
}
