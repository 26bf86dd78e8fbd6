/*
 * match_query.c - serves BK_HUB_REQ_MATCH, which stores, removes, pauses or
 * watches a pattern in one shard.
 *
 * A client's subscribe permissions are globs in the peers file. The shard
 * stores one copy of the pattern per permission, restricted to that permission,
 * so the pattern never retains a topic that the client may not read.
 *
 * Any client may use any subscriber name. If a client with other permissions
 * uses the same name and pattern, the shard stores additional copies. A client
 * can remove only the copies that its permissions cover.
 */
#include "daemon/conn/missing_rights.h"
#include "hub-relay/delivery/filter.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"

#include <string.h>

static void
refuse(const struct match_query *q, enum bk_hub_code code, const char *text)
{
	respond_code(q->s, q->c, q->txn_id, code, text);
}

static void
forbid(const struct match_query *q, struct bk_bytes glob)
{
	char text[BK_HUB_DENIAL_SIZE];

	bk_hub_denial(BK_RIGHT_BIT(BK_MAY_SUBSCRIBE), glob, text);
	respond_when_stored(q->s, q->c,
	    &(struct bk_hub_response){.code = BK_HUB_MALFORMED,
		.txn_id = q->txn_id,
		.text = bk_text_bytes(text),
		.forbidden = true});
}

/* Restrict the requested glob to the topics that the client may read. For each
 * subscribe permission of the client, add to q->allowed a pattern that combines the
 * glob with that permission. */
static void
limit_to_rights(struct match_query *q)
{
	struct bk_bytes grant;
	struct pattern *p;
	const char *text;

	for (size_t i = 0; (text = client_subscribe_grant(q->c, i)) != NULL;
	     i++) {
		grant = bk_text_bytes(text);
		if (!pattern_text_valid(grant))
			continue;
		p = pattern_add(&q->allowed, q->glob, grant);
		if (pattern_is_empty(p))
			pattern_free(p);
	}
}

/* Return true if a stored pattern has the query's subscriber and glob. */
static bool
is_named(const struct match_query *q, const struct pattern *p)
{
	return (p->subscriber == q->subscriber &&
	    bk_bytes_equal(bk_text_bytes(p->glob), q->glob));
}

static const struct pattern *
find_stored(const struct match_query *q)
{
	const struct pattern *p;

	LIST_FOREACH(p, &q->s->matching.stored, next)
		if (is_named(q, p))
			break;
	return (p);
}

/* Return true if the client may remove the stored pattern `p`. That requires
 * one subscribe permission that covers every topic which the pattern can
 * select. */
static bool
may_remove(const struct match_query *q, const struct pattern *p)
{
	const struct pattern *a;

	LIST_FOREACH(a, &q->allowed, next)
		if (a->grant[0] == '\0' || strcmp(a->grant, "*") == 0 ||
		    strcmp(a->grant, p->glob) == 0 ||
		    strcmp(a->grant, p->grant) == 0)
			return (true);
	return (false);
}

static void
serve_remove(const struct match_query *q)
{
	struct pattern *p, *next;

	if (find_stored(q) == NULL) {
		refuse(q, BK_HUB_NOT_SUBSCRIBED, "no such subscription");
		return;
	}
	if (q->s->is_read_only) {
		client_respond_code(q->c, q->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
		return;
	}
	LIST_FOREACH_SAFE(p, &q->s->matching.stored, next, next)
		if (is_named(q, p) && may_remove(q, p))
			match_remove(q->s, p);
	if (find_stored(q) != NULL) {
		forbid(q, q->glob);
		return;
	}
	watch_removed(q);
	respond_code(q->s, q->c, q->txn_id, BK_HUB_OK, NULL);
}

/* Return true if the query names a stored pattern, or is PREFIX* and contains it. */
static bool
contains(const struct match_query *q, const struct pattern *p)
{
	return (p->subscriber == q->subscriber &&
	    glob_contains(LIST_FIRST(&q->allowed)->glob, p->glob));
}

/* Pause the future topics that both the query and a stored pattern select. Return
 * BK_ENOENTRY if there can be none. */
static enum bk_status
pause_future_topics(const struct match_query *q, const struct pattern *p)
{
	enum bk_status status = BK_ENOENTRY;
	const struct pattern *a;

	if (contains(q, p))
		return (pause_pattern(q->s, p, NULL, q->m.prefs.pause_ms));
	LIST_FOREACH(a, &q->allowed, next) {
		if (p->subscriber != q->subscriber ||
		    globs_are_disjoint(a->glob, p->glob) ||
		    globs_are_disjoint(a->grant, p->glob))
			continue;
		if ((status = pause_pattern(q->s, p, a, q->m.prefs.pause_ms)) !=
		    BK_OK)
			break;
	}
	return (status);
}

static void
serve_pause(const struct match_query *q)
{
	struct shard *s = q->s;
	const int64_t pause_ms = q->m.prefs.pause_ms;
	bool found = false, ok = true;
	const struct pattern *p;
	struct sub *sub;

	if (!pause_is_possible(s, q->c, q->txn_id))
		return;
	LIST_FOREACH(p, &s->matching.stored, next)
		if (contains(q, p) && !may_remove(q, p)) {
			forbid(q, bk_text_bytes(p->glob));
			return;
		}
	LIST_FOREACH(p, &s->matching.stored, next) {
		enum bk_status status = pause_future_topics(q, p);

		if (status == BK_ETOOBIG) {
			refuse(q, BK_HUB_MALFORMED,
			    "too many parts of a stored pattern are paused; pause or resume the whole pattern");
			return;
		}
		found |= status == BK_OK;
		ok &= status != BK_ENOMEM;
	}
	for (uint32_t i = topics_next(s->topics, 0); i != TOPIC_NONE;
	     i = topics_next(s->topics, i + 1))
		if ((sub = match_selected_sub(q, i)) != NULL) {
			found = true;
			ok &= pause_subscription(s, i, sub, pause_ms);
		}
	if (!ok)
		refuse(q, BK_HUB_DOWN, TOO_MANY_PREFS);
	else if (!found)
		refuse(q, BK_HUB_NOT_SUBSCRIBED, "no such subscription");
	else
		respond_code(s, q->c, q->txn_id, BK_HUB_OK, NULL);
}

/* Store one pattern from q->allowed, unless it is already stored with the
 * requested preferences. The preferences of a pattern that another client is
 * using stay unchanged, because a new filter would make that client miss
 * messages. On failure, respond and return false. */
static bool
store_one(const struct match_query *q, const struct pattern *allowed)
{
	struct shard *s = q->s;
	const struct pattern *p = patterns_find(&s->matching.stored,
	    q->subscriber, q->glob, bk_text_bytes(allowed->grant));
	struct bk_bytes old = {NULL, 0};
	struct bk_hub_prefs merged;

	if (p != NULL && watch_is_in_use(q))
		return (true);
	if (p != NULL)
		old = match_prefs(s, p);
	prefs_merge(s, old, &q->m.prefs, p == NULL, &merged);
	if (p != NULL && bk_bytes_equal(bk_buf_content(&s->scratch), old))
		return (true);
	if (!bk_hub_prefs_fit(&merged))
		refuse(q, BK_HUB_MALFORMED,
		    "cannot subscribe: the subscription's options exceed the "
		    "size limit; use fewer options");
	else if (p == NULL && s->matching.nstored >= PATTERNS_MAX)
		refuse(q, BK_HUB_MALFORMED,
		    "cannot subscribe: the hubs store too many topic "
		    "patterns; remove unused patterns with 'hub-sub "
		    "--unsubscribe --match'");
	else if (s->is_read_only)
		client_respond_code(q->c, q->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
	else if (!match_store(s, q->subscriber, allowed,
		     bk_buf_content(&s->scratch)))
		client_respond_code(q->c, q->txn_id, BK_HUB_DOWN,
		    TOO_MANY_PREFS);
	else
		return (true);
	return (false);
}

/* Store the pattern of a query. The request fails if its mode is CREATE and the
 * pattern exists, or if its mode is ATTACH and the pattern does not exist. On
 * failure, send the error and return false. An ATTACH request without
 * BK_MATCH_WATCH, a limit or a mark only lists topics, so it stores nothing. */
static bool
store(const struct match_query *q)
{
	bool exists = find_stored(q) != NULL;
	const struct pattern *p;

	if (!exists && q->m.mode == BK_HUB_ATTACH) {
		refuse(q, BK_HUB_NOT_SUBSCRIBED, "no such subscription");
		return (false);
	}
	if (exists && q->m.mode == BK_HUB_CREATE) {
		refuse(q, BK_HUB_SUBSCRIBED, "the subscription already exists");
		return (false);
	}
	if (q->m.mode == BK_HUB_ATTACH && (q->m.flags & BK_MATCH_WATCH) == 0 &&
	    !bk_hub_prefs_set_limit(&q->m.prefs) && !q->m.prefs.sets_encrypted)
		return (true);
	LIST_FOREACH(p, &q->allowed, next)
		if (!store_one(q, p))
			return (false);
	return (limit_spread(q));
}

void
match_serve(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct match_query q = {.s = s,
	    .c = c,
	    .txn_id = r->txn_id,
	    .glob = r->topic};

	if (bk_hub_match_request_decode(r->match, &q.m) != BK_OK ||
	    q.glob.len == 0 || !pattern_text_valid(q.glob)) {
		refuse(&q, BK_HUB_MALFORMED,
		    "malformed request for a topic pattern");
		return;
	}
	q.subscriber = intern_string(s->hub->names, q.m.subscriber);
	limit_to_rights(&q);
	if (LIST_EMPTY(&q.allowed))
		forbid(&q, q.glob);
	else if (q.m.prefs.has_filter && !filter_known(q.m.prefs.filter))
		refuse(&q, BK_HUB_BAD_FILTER,
		    "unknown filter: the only supported filter is \"" BK_HUB_FILTER
		    "\"");
	else if ((q.m.flags & BK_MATCH_REMOVE) != 0)
		serve_remove(&q);
	else if ((q.m.flags & BK_MATCH_PAUSE) != 0)
		serve_pause(&q);
	else if (limit_admits_pattern(&q, find_stored(&q)) &&
	    ((q.m.flags & BK_MATCH_LIVE) != 0 || store(&q)))
		watch_respond(&q);
	patterns_fini(&q.allowed);
	intern_unref(s->hub->names, q.subscriber);
}
