/* survey_verdict.c - predicts from each response whether the task would fail. */
#include "hub-sub/survey_verdict.h"

#include "base/log.h"
#include "client/core/error_rank.h"
#include "config/opt/opt.h"
#include "hub-sub/conf/patterns.h"
#include "hub-sub/topic.h"
#include "wire/hedwig/hedwig_match.h"

#include <inttypes.h>
#include <sysexits.h>

enum bk_status
survey_verdict(const struct run *r, enum bk_status status)
{
	const struct options *o = r->survey->task;

	/* The removal itself reports a missing subscription, and goes on. */
	if (o->task == TASK_UNSUBSCRIBE) {
		r->survey->has_found |= status != BK_ENOENTRY;
		return (status == BK_EHELD || status == BK_ENOENTRY ? BK_OK :
								      status);
	}
	if (o->mode == BK_HUB_CREATE_OR_ATTACH)
		return (bk_error_is_refusal(status) ||
			    status == BK_EUNREACHABLE || status == BK_ETIMEOUT ?
			status :
			BK_OK);
	if (o->mode != BK_HUB_CREATE)
		return (status);
	if (status == BK_OK || status == BK_EHELD)
		return (BK_EEXIST);
	return (status == BK_ENOENTRY ? BK_OK : status);
}

static void
count_removal(struct survey *s, const struct topic *t, uint64_t lag)
{
	s->subscriptions++;
	s->messages += lag;
	/* The user has named this subscription, so the total is enough. */
	if (t->origin == TOPIC_NAMED)
		return;
	bk_log(++s->named <= NAMED_MAX ? BK_LOG_WARNING : BK_LOG_INFO,
	    "%.*s: removing the pattern also removes this subscription, even "
	    "if it was created by name; unacknowledged messages: %" PRIu64,
	    (int)t->len, (const char *)t->name, lag);
}

/* Report a topic without a subscription if it is an operand that looks like an option
 * or a limit, and return whether it is. */
static bool
report_misplaced(const struct options *o, const struct topic *t)
{
	for (size_t i = 0; i < o->ntopics; i++) {
		const char *what;

		if (!bk_bytes_equal(topic_name(t),
			bk_text_bytes(o->topics[i])) ||
		    (what = bk_opt_resemblance(i > 0 ? o->topics[i - 1] : NULL,
			 o->topics[i])) == NULL)
			continue;
		bk_log(BK_LOG_ERROR,
		    "'%s' is not a subscribed topic, and looks like %s; nothing was changed",
		    o->topics[i], what);
		return (true);
	}
	return (false);
}

int
survey_topic(const struct topic *t, enum bk_status status,
    const struct bk_hub_response *position)
{
	const struct run *r = t->run;
	const struct options *o = r->survey->task;
	bool is_named = t->origin == TOPIC_NAMED;

	if (status == BK_OK && o->task == TASK_UNSUBSCRIBE) {
		/* The hub keeps a subscription that another pattern covers. */
		size_t patterns = position->result.len == 4 ?
		    bk_be32_get(position->result.data) :
		    0;

		if (patterns <= patterns_count(o, topic_name(t))) {
			count_removal(r->survey, t, topic_lag(position));
		} else if (is_named && !o->force) {
			topic_report(r, topic_name(t), status,
			    BK_HUB_IN_PATTERN);
			return (EX_USAGE);
		}
	}
	if (!is_named && (status == BK_OK || status == BK_ENOENTRY))
		return (0);
	if (status == BK_ENOENTRY && o->task == TASK_UNSUBSCRIBE &&
	    report_misplaced(o, t))
		return (EX_USAGE);
	if ((status = survey_verdict(r, status)) != BK_OK)
		topic_report(r, topic_name(t), status, NULL);
	return (bk_status_exit(status));
}
