/* hint.c - warns a user at a terminal about likely mistakes. */
#include "hub-sub/hint.h"

#include "base/log.h"

#include <inttypes.h>
#include <string.h>

static bool
may_suggest_match(const struct topic *t)
{
	return (t->run->o->hints && !t->run->hinted_match &&
	    t->origin == TOPIC_NAMED && memchr(t->name, '*', t->len) != NULL);
}

bool
hint_needs_position(const struct topic *t)
{
	const struct options *o = t->run->o;

	return (o->hints && o->subscriber != NULL && o->task == TASK_READ &&
	    (may_suggest_match(t) ||
		(o->seek == BK_SEEK_TIME && t->origin != TOPIC_CREATED)));
}

void
hint_no_subscription(const struct topic *t)
{
	if (!may_suggest_match(t))
		return;
	t->run->hinted_match = true;
	bk_log(BK_LOG_WARNING,
	    "%.*s: '*' is not a wildcard in a topic name; use --match for a "
	    "pattern",
	    (int)t->len, (const char *)t->name);
}

void
hint_moved(const struct topic *t, uint64_t consumed)
{
	if (t->first_pending == 0 || consumed < t->first_pending)
		return;
	if (++t->run->skipping <= WARNINGS_MAX)
		bk_log(BK_LOG_WARNING,
		    "%.*s: --since skipped the unacknowledged messages %" PRIu64
		    " to %" PRIu64
		    "; --seek can return to them while they are retained",
		    (int)t->len, (const char *)t->name, t->first_pending,
		    consumed);
	else if (t->run->skipping == WARNINGS_MAX + 1)
		bk_log(BK_LOG_WARNING,
		    "--since also skipped unacknowledged messages in other "
		    "topics; further warnings of this kind are suppressed");
}

void
hint_waiting(struct run *r, struct bk_bytes name, enum bk_status status)
{
	if (!r->o->hints || r->hinted_waiting || r->o->subscriber == NULL ||
	    (status != BK_EHELD && status != BK_ENOENTRY))
		return;
	r->hinted_waiting = true;
	bk_log(BK_LOG_WARNING, "%.*s: %s: %s", (int)name.len,
	    (const char *)name.data, r->o->subscriber,
	    status == BK_EHELD ?
		"the subscription is in use; waiting as a standby" :
		"waiting until the subscription is created");
}
