/* hint.c - warns about likely mistakes. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "format/print/sub_settings.h"
#include "format/topic_name.h"

#include <inttypes.h>
#include <stdio.h>

static bool
may_suggest_match(const struct topic *t)
{
	return (!t->session->hinted_match && t->base.origin == BK_TOPIC_NAMED &&
	    bk_topic_has_wildcard(topic_name(t)));
}

/* Return whether subscribing may skip unacknowledged messages. */
static bool
may_skip(const struct topic *t)
{
	const struct options *o = t->session->o;

	return (t->base.origin != BK_TOPIC_CREATED &&
	    ((o->seek != BK_SEEK_NONE && o->seek != BK_SEEK_START) ||
		(o->prefs.bound > 0 && (o->count == 0 || o->hints))));
}

bool
hint_needs_position(const struct topic *t)
{
	const struct options *o = t->session->o;

	return (o->subscriber != NULL && o->task == TASK_READ &&
	    (may_suggest_match(t) || may_skip(t) ||
		t->session->queries->guard != NULL));
}

void
hint_no_subscription(const struct topic *t)
{
	if (!may_suggest_match(t))
		return;
	t->session->hinted_match = true;
	bk_topic_warn_wildcard(topic_name(t));
}

void
hint_moved(const struct topic *t, const struct bk_hub_response *position)
{
	const struct options *o = t->session->o;
	const char *option = o->number != NUMBER_NONE ? "-n" :
	    o->seek == BK_SEEK_TIME                   ? "--since" :
	    o->seek != BK_SEEK_NONE                   ? "--seek" :
							"--bound";
	uint64_t consumed = position->consumed;
	uint64_t skipped = consumed + position->finished - t->was_finished;
	char some[40] = "";

	if (!may_skip(t) || t->first_pending == 0 ||
	    consumed < t->first_pending ||
	    consumed + position->finished <= t->was_finished)
		return;
	if (skipped <= consumed - t->first_pending)
		(void)snprintf(some, sizeof(some), " (%" PRIu64 " in all)",
		    skipped);
	if (++t->session->skipping <= WARNINGS_MAX)
		bk_log(BK_LOG_WARNING,
		    "%.*s: %s skipped the unacknowledged messages %" PRIu64
		    " to %" PRIu64
		    "%s; --seek can return to them while they are retained",
		    TOPIC_TEXT(t), option, t->first_pending, consumed, some);
	else if (t->session->skipping == WARNINGS_MAX + 1)
		bk_log(BK_LOG_WARNING,
		    "%s also skipped unacknowledged messages in other "
		    "topics; further warnings of this kind are suppressed",
		    option);
}

void
hint_inherited(const struct topic *t, const struct bk_hub_prefs *stored)
{
	static size_t warnings;
	const struct options *o = t->session->o;
	struct bk_hub_prefs p = *stored;

	if (o->prefs.has_filter)
		p.has_filter = false;
	if (o->prefs.has_bound || o->task == TASK_PEEK)
		p.bound = 0;
	if (o->subscriber != NULL)
		bk_sub_warn_inherited(topic_name(t), t->session->subscriber, &p,
		    "subscribe", &warnings);
}

void
hint_waiting(void *session, struct bk_bytes name, enum bk_status status)
{
	struct session *s = session;

	if (!s->o->hints || s->hinted_waiting || s->o->subscriber == NULL ||
	    (status != BK_EHELD && status != BK_ENOENTRY))
		return;
	s->hinted_waiting = true;
	bk_log(BK_LOG_WARNING, "%.*s: %s: %s", (int)name.len,
	    (const char *)name.data, s->o->subscriber,
	    status == BK_EHELD ?
		"the subscription is in use; waiting as a standby" :
		"waiting until the subscription is created");
}

void
hint_incomplete(const struct topic *t, uint64_t removed)
{
	if (++t->session->incomplete <= WARNINGS_MAX)
		bk_log(BK_LOG_WARNING,
		    "%.*s: no message before id %" PRIu64
		    " is retained, so --since may miss earlier messages; "
		    "use hub-pub --keep to retain more",
		    TOPIC_TEXT(t), removed + 1);
	else if (t->session->incomplete == WARNINGS_MAX + 1)
		bk_log(BK_LOG_WARNING,
		    "--since may also miss messages that are no longer "
		    "retained in other topics; further warnings of this kind "
		    "are suppressed");
}
