/*
 * match_watch.c - tells connected clients which topics match their patterns.
 *
 * A watcher is one client's interest in one pattern. The client requests the
 * matching topics a page at a time. After the last page, the shard notifies the
 * client once when a new topic matches, and the client requests another page.
 * Watchers exist only in memory, and a client that reconnects gets the whole
 * list again.
 *
 * Only one client at a time watches a stored pattern, unless all of them set
 * BK_MATCH_SHARED. Any further client waits, and is given no topics. A "live"
 * watcher (BK_MATCH_LIVE) has no stored pattern, and never waits.
 */
#include "hub-relay/shard/state/shard_state.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static_assert(BK_MATCH_END == TOPIC_NONE, "a cursor is a topic number");

#define PAGE_BYTES 16384
#define SCAN_MAX 65536 /* topics examined for one page */
/* A client is disconnected if this many new matching topics are waiting to be
 * sent to it. When it reconnects, it gets the full list of matching topics, so
 * it misses none. */
#define UNREPORTED_MAX (1 << 20)
/* If a client watches a pattern without storing it, a new matching topic has no
 * subscription until the client subscribes. The topic's messages are kept for
 * this many seconds to give the client time. */
#define KEEP_TICKS 60
/* After a shard has opened, a standby client waits this many seconds before it
 * may take over a stored pattern. The client that was using the pattern can
 * then reconnect first. */
#define STANDBY_TICKS 4

struct new_topic {
	uint64_t first; /* id of the topic's first message */
	uint32_t topic;
	unsigned tick; /* shard.ticks when the topic was created */
};

struct watcher {
	LIST_ENTRY(watcher) next;
	struct client *client;
	uint64_t id, generation;
	/* Nonzero number that identifies this watcher among all watchers of the
	 * shard. */
	uint64_t serial;
	/* The `serial` of the last rival watcher whose connection was checked
	 * for liveness, or 0. A rival uses the stored pattern that this watcher
	 * waits for. The field avoids checking the same rival twice in a
	 * row. */
	uint64_t probed;
	unsigned flags;      /* BK_MATCH_* */
	uint32_t subscriber; /* interned name */
	/* The topics that this watcher may see. The list has one pattern for
	 * each of the client's subscribe permissions, which combines that
	 * permission with the watched glob. It is never empty. If the
	 * permissions change, the hub closes the connection. */
	struct pattern_list allowed;
	/* The next topic number to examine, or TOPIC_NONE once all existing
	 * topics have been listed. */
	uint32_t cursor;
	/* This client gets no topics yet, because another client is using the
	 * same stored pattern. */
	bool is_waiting;
	/* The client has received all matching topics, and must be notified of
	 * the next new topic. */
	bool is_current;
	/* The matching topics created while watching, oldest first. The first
	 * `nreported` of them have been sent. */
	struct new_topic *created;
	size_t ncreated, nreported, size;
};

static bool
is_live(const struct watcher *w)
{
	return ((w->flags & BK_MATCH_LIVE) != 0);
}

static const char *
glob_of(const struct watcher *w)
{
	return (LIST_FIRST(&w->allowed)->glob);
}

/* Ask the remote regions to start (`wanted` is true) or stop replicating the
 * topics that match a watcher's patterns. Do nothing if the watcher uses a
 * stored pattern, because match.c makes that request for stored patterns. */
static void
report_interest(struct shard *s, const struct watcher *w, bool wanted)
{
	const struct pattern *p;

	if (is_live(w))
		LIST_FOREACH(p, &w->allowed, next)
			s->observer->pattern_changed(s->observer_arg, p,
			    wanted);
}

static void
watcher_free(struct shard *s, struct watcher *w)
{
	assert(s->matching.nwatchers > 0);
	LIST_REMOVE(w, next);
	s->matching.nwatchers--;
	client_unref(w->client);
	intern_unref(s->hub->names, w->subscriber);
	patterns_fini(&w->allowed);
	free(w->created);
	free(w);
}

/* Send a page of matching topics in response to a query. An unsolicited empty
 * page notifies the client that it should query again. */
static void
send_page(struct shard *s, struct client *c, struct bk_hub_match_page *page,
    struct bk_hub_response *r)
{
	struct bk_buf result = {0};

	page->shard = claim_shard(s->claim);
	xcheck(bk_hub_match_page_put(page, &result));
	r->result = bk_buf_content(&result);
	respond_when_stored(s, c, r);
	bk_buf_fini(&result);
}

static void
send_notice(struct shard *s, struct watcher *w, enum bk_hub_event event)
{
	w->is_current = false;
	send_page(s, w->client, &(struct bk_hub_match_page){.id = w->id},
	    &(struct bk_hub_response){.event = event,
		.topic = bk_text_bytes(glob_of(w)),
		.subscriber = intern_text(s->hub->names, w->subscriber)});
}

/* Functions that let only one client at a time use a stored pattern. */

static bool
watches_stored(const struct watcher *w, uint32_t subscriber,
    struct bk_bytes glob)
{
	return (w->subscriber == subscriber && !is_live(w) &&
	    bk_bytes_equal(bk_text_bytes(glob_of(w)), glob));
}

/* Return a connected watcher that prevents a client from using the stored
 * pattern with this subscriber and glob, or NULL if there is none. `id` and
 * `flags` come from that client's query. Two watchers can use a pattern
 * together only if both set BK_MATCH_SHARED. */
static struct watcher *
find_rival(const struct shard *s, uint32_t subscriber, struct bk_bytes glob,
    uint64_t id, unsigned flags)
{
	struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		if (w->id != id && watches_stored(w, subscriber, glob) &&
		    !w->is_waiting &&
		    (w->flags & flags & BK_MATCH_SHARED) == 0 &&
		    !client_is_gone(w->client))
			break;
	return (w);
}

static bool
is_early_standby(const struct shard *s, unsigned flags)
{
	return ((flags & BK_MATCH_STANDBY) != 0 &&
	    (s->ticks < STANDBY_TICKS ||
		bk_now(s->hub->runtime->env) < s->hub->reconnects_until));
}

bool
watch_is_in_use(const struct match_query *q)
{
	return ((q->m.flags & (BK_MATCH_WATCH | BK_MATCH_FORCE)) ==
		BK_MATCH_WATCH &&
	    (is_early_standby(q->s, q->m.flags) ||
		find_rival(q->s, q->subscriber, q->glob, q->m.id, 0) != NULL));
}

bool
watch_has_workers(const struct match_query *q)
{
	const struct watcher *w =
	    find_rival(q->s, q->subscriber, q->glob, q->m.id, 0);

	return (w != NULL && (w->flags & BK_MATCH_SHARED) != 0);
}

static void
acquire(struct shard *s, struct watcher *w, bool force)
{
	struct bk_bytes glob = bk_text_bytes(glob_of(w));
	struct watcher *rival;

	while ((rival = find_rival(s, w->subscriber, glob, w->id, w->flags)) !=
		NULL &&
	    force) {
		send_notice(s, rival, BK_HUB_FORCED_CLOSED);
		rival->is_waiting = true;
	}
	w->is_waiting = rival != NULL || is_early_standby(s, w->flags);
	if (rival != NULL)
		w->flags |= BK_MATCH_STANDBY;
	if (rival != NULL && rival->serial != w->probed) {
		w->probed = rival->serial;
		client_probe(rival->client);
	}
}

/* Return the watcher, which is the state of a client that watches a pattern,
 * for the query `q`. Create a new watcher if there is none, or if the client
 * has reconnected or restarted the listing. Return NULL if there are too many watchers. */
static struct watcher *
get_watcher(struct match_query *q)
{
	struct shard *s = q->s;
	struct watcher *old, *w;

	LIST_FOREACH(old, &s->matching.watchers, next)
		if (old->id == q->m.id && old->subscriber == q->subscriber)
			break;
	if (old != NULL && old->client == q->c &&
	    old->generation == q->m.generation)
		return (old);
	if (old == NULL && s->matching.nwatchers >= PATTERNS_MAX)
		return (NULL);
	w = xmalloc(sizeof(*w));
	*w = (struct watcher){.client = q->c,
	    .id = q->m.id,
	    .generation = q->m.generation,
	    .serial = ++s->matching.serials,
	    .flags = q->m.flags,
	    .subscriber = q->subscriber,
	    .is_waiting = (q->m.flags & BK_MATCH_LIVE) == 0};
	client_ref(q->c);
	client_streams(q->c)->watches = true;
	intern_ref(s->hub->names, q->subscriber);
	LIST_SWAP(&w->allowed, &q->allowed, pattern, next);
	LIST_INSERT_HEAD(&s->matching.watchers, w, next);
	s->matching.nwatchers++;
	if (is_live(w))
		transients_note(s);
	report_interest(s, w, true);
	if (old != NULL) {
		report_interest(s, old, false);
		watcher_free(s, old);
	}
	return (w);
}

/* Functions that list the topics that match a client's pattern. */

/* Append a topic's name to `names` if the topic exists and matches. */
static void
put_name(const struct shard *s, const struct pattern_list *allowed,
    uint32_t topic, struct bk_buf *names)
{
	struct bk_bytes name;

	if (!topics_has(s->topics, topic))
		return;
	name = topics_name(s->topics, topic);
	if (patterns_match(allowed, name)) {
		xbuf_put_u16(names, (uint16_t)name.len);
		xbuf_put(names, name.data, name.len);
	}
}

static void
list_existing(const struct shard *s, const struct pattern_list *allowed,
    uint32_t *cursor, struct bk_buf *names)
{
	for (size_t n = 0; *cursor != TOPIC_NONE && n < SCAN_MAX &&
	     bk_buf_len(names) < PAGE_BYTES;
	     n++) {
		put_name(s, allowed, *cursor, names);
		*cursor = topics_next(s->topics, *cursor + 1);
	}
}

/* Fill the next response page with topic names for a watching client. Newly
 * created topics come first, on pages marked BK_PAGE_NEW, which tell the client
 * to read them from their first message. Only then does the scan of all topics
 * continue, because it could list a new topic without that mark. */
static void
list_watched(const struct shard *s, struct watcher *w,
    struct bk_hub_match_page *page, struct bk_buf *names)
{
	if (w->is_waiting) {
		page->flags = BK_PAGE_BUSY;
		return;
	}
	if (w->nreported < w->ncreated)
		page->flags = BK_PAGE_NEW;
	else
		list_existing(s, &w->allowed, &w->cursor, names);
	while (w->nreported < w->ncreated && bk_buf_len(names) < PAGE_BYTES)
		put_name(s, &w->allowed, w->created[w->nreported++].topic,
		    names);
	w->is_current = w->cursor == TOPIC_NONE && w->nreported == w->ncreated;
	if (!w->is_current)
		page->flags |= BK_PAGE_MORE;
}

void
watch_respond(struct match_query *q)
{
	struct bk_hub_match_page page = {.id = q->m.id};
	struct bk_buf names = {0};
	struct watcher *w;

	if ((q->m.flags & BK_MATCH_WATCH) == 0) {
		uint32_t cursor = (uint32_t)q->m.cursor;

		list_existing(q->s, &q->allowed, &cursor, &names);
		page.cursor = cursor;
		page.flags = cursor != TOPIC_NONE ? BK_PAGE_MORE : 0;
	} else if ((w = get_watcher(q)) != NULL) {
		if (w->is_waiting)
			acquire(q->s, w, (q->m.flags & BK_MATCH_FORCE) != 0);
		list_watched(q->s, w, &page, &names);
	} else {
		respond_code(q->s, q->c, q->txn_id, BK_HUB_DOWN,
		    "cannot subscribe: too many clients are subscribed to "
		    "topic patterns; stop some 'hub-sub --match' processes");
		return;
	}
	page.names = bk_buf_content(&names);
	send_page(q->s, q->c, &page,
	    &(struct bk_hub_response){.txn_id = q->txn_id});
	bk_buf_fini(&names);
}

void
watch_topic(struct shard *s, uint32_t topic)
{
	struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next) {
		if (w->is_waiting || client_is_gone(w->client) ||
		    !patterns_match(&w->allowed, topics_name(s->topics, topic)))
			continue;
		XARRAY_RESERVE(w->created, w->size, w->ncreated + 1);
		w->created[w->ncreated++] =
		    (struct new_topic){topics_at(s->topics, topic)->last + 1,
			topic, s->ticks};
		if (w->ncreated - w->nreported >= UNREPORTED_MAX)
			client_end(w->client,
			    "the client is too slow to subscribe to the new "
			    "topics that match its --match pattern");
		else if (w->is_current)
			send_notice(s, w, BK_HUB_NO_EVENT);
	}
}

static bool
is_watching(const struct shard *s, const struct client *c, uint32_t subscriber,
    struct bk_bytes topic)
{
	const struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		if (w->client == c && w->subscriber == subscriber &&
		    !w->is_waiting && patterns_match(&w->allowed, topic))
			return (true);
	return (false);
}

bool
watch_covers(const struct shard *s, const struct client *c, uint32_t subscriber,
    struct bk_bytes topic)
{
	const struct client_group *g = client_group(c);

	for (size_t i = 0; g != NULL && i < g->n; i++)
		if (!is_watching(s, g->members[i], subscriber, topic))
			return (false);
	return (g != NULL || is_watching(s, c, subscriber, topic));
}

bool
watch_is_connected(const struct shard *s, const struct pattern *p)
{
	const struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		if (watches_stored(w, p->subscriber, bk_text_bytes(p->glob)) &&
		    !w->is_waiting && !client_is_gone(w->client))
			return (true);
	return (false);
}

bool
watch_has_live(const struct shard *s)
{
	const struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		if (is_live(w))
			return (true);
	return (false);
}

void
watch_removed(const struct match_query *q)
{
	struct watcher *w, *next;

	LIST_FOREACH_SAFE(w, &q->s->matching.watchers, next, next)
		if (watches_stored(w, q->subscriber, q->glob)) {
			send_notice(q->s, w, BK_HUB_NO_EVENT);
			watcher_free(q->s, w);
		}
}

/* Functions that keep a new topic and its messages for a limited time, so that
 * a client that watches a pattern without storing it has time to subscribe. */

static bool
is_kept(const struct shard *s, const struct watcher *w,
    const struct new_topic *t)
{
	return (is_live(w) && s->ticks - t->tick < KEEP_TICKS);
}

void
watch_keep_topics(struct shard *s)
{
	const struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		for (size_t i = 0; i < w->ncreated; i++) {
			const struct new_topic *t = &w->created[i];

			if (is_kept(s, w, t) && topics_has(s->topics, t->topic))
				topics_at(s->topics, t->topic)->idle = false;
		}
}

void
watch_keep_messages(struct shard *s)
{
	struct watermarks *marks = &s->watermarks;
	const struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		for (size_t i = 0; i < w->ncreated; i++) {
			const struct new_topic *t = &w->created[i];

			if (is_kept(s, w, t) && t->topic < marks->n &&
			    t->first < marks->first[t->topic])
				marks->first[t->topic] = t->first;
		}
}

/* Remove the topics from w->created that have been sent to the client and whose
 * messages no longer have to be kept for it. */
static void
trim(const struct shard *s, struct watcher *w)
{
	size_t n = 0;

	while (n < w->nreported && !is_kept(s, w, &w->created[n]))
		n++;
	w->ncreated -= n;
	w->nreported -= n;
	if (w->ncreated > 0) {
		memmove(w->created, w->created + n,
		    w->ncreated * sizeof(*w->created));
		return;
	}
	free(w->created);
	w->created = NULL;
	w->size = 0;
}

void
watch_tick(struct shard *s)
{
	struct watcher *w, *next;

	LIST_FOREACH_SAFE(w, &s->matching.watchers, next, next) {
		if (client_is_gone(w->client)) {
			report_interest(s, w, false);
			watcher_free(s, w);
			continue;
		}
		trim(s, w);
		if (!w->is_waiting)
			continue;
		acquire(s, w, false);
		if (!w->is_waiting) {
			w->cursor = 0;
			send_notice(s, w, BK_HUB_NO_EVENT);
		}
	}
}

void
watch_end_all(struct shard *s, const struct dismissal *how)
{
	struct watcher *w, *next;

	LIST_FOREACH_SAFE(w, &s->matching.watchers, next, next) {
		if (how != NULL)
			deliver_dismiss(w->client, how);
		watcher_free(s, w);
	}
}

/* Functions that cross-region replication calls; see observer.h. */

bool
shard_patterns_match(const struct shard *s, struct bk_bytes topic)
{
	const struct watcher *w;

	LIST_FOREACH(w, &s->matching.watchers, next)
		if (is_live(w) && !client_is_gone(w->client) &&
		    patterns_match(&w->allowed, topic))
			return (true);
	return (patterns_match(&s->matching.stored, topic));
}

void
shard_each_pattern(const struct shard *s,
    void (*fn)(void *arg, const struct pattern *p), void *arg)
{
	const struct watcher *w;
	const struct pattern *p;

	LIST_FOREACH(p, &s->matching.stored, next)
		fn(arg, p);
	LIST_FOREACH(w, &s->matching.watchers, next)
		if (is_live(w))
			LIST_FOREACH(p, &w->allowed, next)
				fn(arg, p);
}
