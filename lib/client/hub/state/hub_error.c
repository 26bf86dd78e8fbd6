/* hub_error.c - classifies responses, and keeps the error that explains an outage. */
#include "client/hub/hub_impl.h"

#include "base/file/access_error.h"
#include "client/hub/hub_consumer.h"

#include <stdio.h>
#include <string.h>

/* How long the last error is reported as the cause of an outage. The client
 * keeps retrying, so an error that still applies would have occurred again
 * within this time. */
#define ERROR_LIFETIME (5 * BK_SECOND)

static bool
has_current_error(const struct bk_hub *h)
{
	return (h->why[0] != '\0' &&
	    (h->refused || bk_clock_now() - h->why_at < ERROR_LIFETIME));
}

void
bk_hub_set_error(struct bk_hub *h, const struct bk_hub_link *link,
    const char *what)
{
	/* Keep a recent error response from another hub instead of overwriting
	 * it. Such a response explains an outage better than a failure to reach
	 * this hub, which may have left the cluster long ago. */
	if (h->why_from != NULL && h->why_from != link && has_current_error(h))
		return;
	(void)snprintf(h->why, sizeof(h->why), "hub %s: %s", link->address,
	    what);
	h->why_at = bk_clock_now();
	h->why_from = NULL;
}

const char *
bk_hub_error(const struct bk_hub *h)
{
	return (has_current_error(h) ? h->why : "no hub is responding");
}

bool
bk_hub_is_connected(const struct bk_hub *h)
{
	const struct bk_hub_link *link;

	TAILQ_FOREACH(link, &h->links, next) {
		if (link->state == BK_LINK_IS_UP)
			return (true);
	}
	return (false);
}

bool
bk_hub_is_stalled(const struct bk_hub *h)
{
	return (h->troubled);
}

void
bk_hub_set_response_error(struct bk_hub_link *link,
    const struct bk_hub_response *r)
{
	char text[200];
	size_t n = 0;

	for (; n < r->text.len && n < sizeof(text) - 1; n++)
		text[n] = r->text.data[n] >= ' ' && r->text.data[n] <= '~' ?
		    (char)r->text.data[n] :
		    '?';
	text[n] = '\0';
	link->hub->why_from = NULL;
	bk_hub_set_error(link->hub, link,
	    n > 0 ? text : "the request was refused without a reason");
	link->hub->why_from = link;
	/* BK_HUB_UNEXPECTED means that the hub cannot open or write to the
	 * topic's shard. The user should see this reason even if an outage was already
	 * reported. Clear `troubled`, because no further outage is reported
	 * while it is set. */
	if (r->code == BK_HUB_UNEXPECTED && !link->hub->explained) {
		link->hub->explained = true;
		link->hub->troubled = false;
	}
}

/* Warn, once per hub, that the hub denied a permission. The requests themselves
 * fail with EACCESS, which does not tell the user which hub refused. */
void
bk_hub_forbidden(struct bk_hub_link *link, const struct bk_hub_response *r)
{
	struct bk_hub *h = link->hub;

	bk_hub_set_response_error(link, r);
	if (!link->forbids && h->events.outage != NULL)
		h->events.outage(h->arg, false, h->why);
	link->forbids = true;
	bk_access_explain_denial();
}

const char *
bk_hub_refusal_text(const struct bk_hub_response *r,
    char text[BK_HUB_REFUSAL_MAX])
{
	if (r == NULL || r->text.len == 0)
		return (NULL);
	(void)snprintf(text, BK_HUB_REFUSAL_MAX, "%.*s", (int)r->text.len,
	    (const char *)r->text.data);
	return (text);
}

bool
bk_hub_limit_is_refused(const struct bk_hub_response *r)
{
	return (r != NULL && r->has_other_limit);
}

/* A request that gets BK_HUB_DOWN or BK_HUB_UNEXPECTED is retried. Those codes
 * report a problem with the hub's storage or with other hubs, not with the
 * request. */
bool
bk_hub_is_final(const struct bk_hub_response *r, enum bk_status *status)
{
	switch (r->code) {
	case BK_HUB_OK:
		*status = BK_OK;
		return (true);
	case BK_HUB_MALFORMED:
		if (r->refusal != BK_REFUSAL_NONE)
			*status = r->refusal == BK_REFUSAL_NOT_KEPT ?
			    BK_ENOTKEPT :
			    BK_EUNSEALED;
		else
			*status = r->forbidden ? BK_EACCESS : BK_EBADREQ;
		return (true);
	case BK_HUB_NO_TOPIC:
	case BK_HUB_NOT_SUBSCRIBED:
		*status = BK_ENOENTRY;
		return (true);
	case BK_HUB_SUBSCRIBED:
		*status = BK_EEXIST;
		return (true);
	case BK_HUB_BUSY:
		*status = BK_EHELD;
		return (true);
	case BK_HUB_BAD_FILTER:
		*status = BK_EINVAL;
		return (true);
	case BK_HUB_REDIRECT:
	case BK_HUB_DOWN:
	case BK_HUB_UNEXPECTED:
		break;
	}
	return (false);
}
