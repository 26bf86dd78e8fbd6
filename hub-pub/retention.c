/*
 * retention.c - sets a topic's retention policy (--keep), which makes the topic
 * retain messages even if it has no subscribers.
 */
#include "hub-pub/publish.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_query.h"
#include "config/opt/confirm.h"
#include "format/format.h"
#include "format/print/retention_rule.h"
#include "hub-pub/expiry.h"

#include <inttypes.h>
#include <stdlib.h>

static const struct bk_hub_events no_events;

/* The result of a query, with the topic's state if the response has it. */
struct result {
	bool no_topic;
	struct bk_hub_topic_state topic;
};

static enum bk_status
query(struct bk_hubs *hubs, const struct bk_hub_request *request,
    struct result *r)
{
	struct bk_hub_reply a;
	enum bk_status status = bk_hub_query_wait(hubs->hub, request, &a);

	r->no_topic = a.code == BK_HUB_NO_TOPIC;
	if (bk_buf_len(&a.result) > 0)
		status = bk_hub_topic_state_decode(bk_buf_content(&a.result),
		    &r->topic);
	bk_buf_fini(&a.result);
	return (r->no_topic ? BK_OK : status);
}

/* Return whether the rule `k` may release messages that the topic's rule has kept. */
static bool
is_lowered(const struct bk_hub_retention *k, const struct bk_hub_topic_state *t)
{
	const struct bk_hub_retention *old = &t->keep;

	return (rule_is_set(old) && t->last != 0 &&
	    (!rule_is_set(k) || limit_is_stricter(k->age_ms, old->age_ms) ||
		limit_is_stricter(k->bytes, old->bytes) ||
		limit_is_stricter(k->count, old->count)));
}

static void
warn_lowered(const struct options *o, const struct bk_hub_retention *old)
{
	struct bk_buf was = {0}, now = {0};

	bk_put_retention_rule(&was, old);
	bk_put_retention_rule(&now, &o->keep);
	bk_log(BK_LOG_WARNING,
	    "%s: the retention rule changes from %.*s to %.*s; messages that "
	    "only the old rule kept will be deleted",
	    o->topic, (int)bk_buf_len(&was), (const char *)bk_buf_head(&was),
	    (int)bk_buf_len(&now), (const char *)bk_buf_head(&now));
	bk_buf_fini(&was);
	bk_buf_fini(&now);
}

/* Ask if the new rule gives up stored messages, and exit without a yes. The client
 * cannot run during the question, so it is replaced; *hubs is NULL if that fails. */
static enum bk_status
confirm_expiry(const struct options *o, struct bk_hubs **hubs, struct result *r)
{
	const struct bk_hub_request request = {.type = BK_HUB_REQ_TOPIC,
	    .topic = bk_text_bytes(o->topic)};
	struct bk_buf name = {0};
	struct expiry e;

	/* The search for the oldest message fails in a damaged topic. */
	if (query(*hubs, &request, r) != BK_OK)
		r->topic.first = 0;
	e = expiry_predict(o, *hubs, &r->topic);
	if (e.released == 0)
		return (BK_OK);
	if (e.is_uncounted && !bk_can_confirm()) {
		/* Repeating the stored rule shows whether -y would help. */
		const struct bk_hub_request repeat =
		    {.type = BK_HUB_REQ_SET_RETENTION,
			.topic = request.topic,
			.keep = r->topic.keep};

		if (query(*hubs, &repeat, r) == BK_EACCESS)
			return (BK_EACCESS);
		exit(bk_refuse_uncounted(o->topic));
	}
	bk_hubs_close(*hubs);
	xcheck(bk_put_escaped(&name, request.topic));
	bk_confirm(false,
	    "delete %s%" PRIu64 " of the %" PRIu64 " retained messages of %.*s",
	    e.precision, e.released, e.retained, (int)bk_buf_len(&name),
	    (const char *)bk_buf_head(&name));
	bk_buf_fini(&name);
	return (bk_hubs_open(&o->hubs, &no_events, NULL, hubs));
}

static enum bk_status
set_rule(const struct options *o, struct bk_hubs **hubs)
{
	struct bk_hub_request request = {
	    .topic = bk_text_bytes(o->topic),
	    .type = BK_HUB_REQ_TOPIC,
	    .omits_first = true,
	};
	struct result r = {0};
	enum bk_status status = query(*hubs, &request, &r);

	/* The hub names only the right for this first query. */
	if (status == BK_EACCESS)
		bk_log(BK_LOG_ERROR,
		    "%s: setting a retention rule needs the right 'admin'",
		    o->topic);
	if (status != BK_OK)
		return (status == BK_EOUTCOME ? BK_EUNREACHABLE : status);
	if (r.no_topic && !rule_is_set(&o->keep)) {
		bk_log(BK_LOG_WARNING, "%s: no such topic", o->topic);
		return (BK_OK);
	}
	if (is_lowered(&o->keep, &r.topic)) {
		struct bk_hub_retention old = r.topic.keep;
		bool prompts = !o->yes && bk_can_confirm();

		if (prompts)
			warn_lowered(o, &old);
		if (!o->yes && (status = confirm_expiry(o, hubs, &r)) != BK_OK)
			return (status);
		if (!prompts)
			warn_lowered(o, &old);
	}
	request.type = BK_HUB_REQ_SET_RETENTION;
	request.keep = o->keep;
	return (query(*hubs, &request, &r));
}

int
keep(const struct options *o)
{
	struct bk_hubs *hubs;
	enum bk_status status = bk_hubs_open(&o->hubs, &no_events, NULL, &hubs);

	if (status != BK_OK)
		return (bk_status_exit(status));
	if ((status = set_rule(o, &hubs)) != BK_OK && hubs != NULL)
		bk_log(BK_LOG_ERROR, "%s: %s", o->topic,
		    bk_hubs_status_text(hubs, status));
	bk_hubs_close(hubs);
	return (bk_status_exit(status));
}
