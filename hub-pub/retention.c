/*
 * retention.c - sets a topic's retention policy (--keep), which makes the topic
 * retain messages even if it has no subscribers.
 */
#include "hub-pub/publish.h"

#include "base/log.h"
#include "format/retention_rule.h"

/* The result of a query, with the topic's state if the response has it. */
struct result {
	bool no_topic;
	struct bk_hub_topic_state topic;
};

static enum bk_status
query(struct bk_hubs *hubs, const struct bk_hub_request *request,
    struct result *r)
{
	struct bk_hubs_answer a;
	enum bk_status status = bk_hubs_query(hubs, request, &a);

	r->no_topic = a.code == BK_HUB_NO_TOPIC;
	if (bk_buf_len(&a.result) > 0)
		status = bk_hub_topic_state_decode(bk_buf_content(&a.result),
		    &r->topic);
	bk_buf_fini(&a.result);
	return (r->no_topic ? BK_OK : status);
}

static bool
is_set(const struct bk_hub_retention *k)
{
	return (k->age_ms != 0 || k->bytes != 0 || k->count != 0);
}

static bool
is_stricter(int64_t limit, int64_t old)
{
	return (limit != 0 && (old == 0 || limit < old));
}

/* Warn if the new rule may release messages that the old one has kept. */
static void
warn_if_lowered(const struct options *o, const struct bk_hub_topic_state *t)
{
	const struct bk_hub_retention *old = &t->keep, *k = &o->keep;
	struct bk_buf was = {0}, now = {0};

	if (!is_set(old) || t->last == 0 ||
	    (is_set(k) && !is_stricter(k->age_ms, old->age_ms) &&
		!is_stricter(k->bytes, old->bytes) &&
		!is_stricter(k->count, old->count)))
		return;
	bk_put_retention_rule(&was, old);
	bk_put_retention_rule(&now, k);
	bk_log(BK_LOG_WARNING,
	    "%s: the retention rule changes from %.*s to %.*s; messages that "
	    "only the old rule kept will be deleted",
	    o->topic, (int)bk_buf_len(&was), (const char *)bk_buf_head(&was),
	    (int)bk_buf_len(&now), (const char *)bk_buf_head(&now));
	bk_buf_fini(&was);
	bk_buf_fini(&now);
}

static enum bk_status
set_rule(const struct options *o, struct bk_hubs *hubs)
{
	struct bk_hub_request request = {
	    .topic = bk_text_bytes(o->topic),
	    .type = BK_HUB_REQ_TOPIC,
	    .omits_first = true,
	};
	struct result r = {0};
	enum bk_status status = query(hubs, &request, &r);

	if (status != BK_OK)
		return (status == BK_EOUTCOME ? BK_EUNREACHABLE : status);
	if (r.no_topic && !is_set(&o->keep)) {
		bk_log(BK_LOG_WARNING, "%s: no such topic", o->topic);
		return (BK_OK);
	}
	warn_if_lowered(o, &r.topic);
	request.type = BK_HUB_REQ_SET_RETENTION;
	request.keep = o->keep;
	return (query(hubs, &request, &r));
}

int
keep(const struct options *o)
{
	const struct bk_hub_events events = {0};
	struct bk_hubs *hubs;
	enum bk_status status = bk_hubs_open(&o->hubs, &events, NULL, &hubs);

	if (status != BK_OK)
		return (bk_status_exit(status));
	if ((status = set_rule(o, hubs)) != BK_OK)
		bk_log(BK_LOG_ERROR, "%s: %s", o->topic,
		    bk_hubs_status_text(hubs, status));
	bk_hubs_close(hubs);
	return (bk_status_exit(status));
}
