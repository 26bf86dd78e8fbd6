/* survey.c - examines the subscriptions before hub-sub changes any of them. */
#include "hub-sub/survey.h"

#include "base/log/log.h"
#include "client/core/error_rank.h"
#include "client/hub/hub_consumer.h"
#include "config/opt/confirm.h"
#include "config/opt/opt.h"
#include "hub-sub/conf/patterns.h"
#include "hub-sub/run.h"
#include "wire/hedwig/hedwig_match.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

/* Without -v, at most this many removed subscriptions are named. */
#define NAMED_MAX 100

struct survey {
	const struct options *task;
	/* What --unsubscribe removes, and how many lines have named it. */
	uint64_t subscriptions, messages, named;
	/* Whether a subscription or pattern to be removed exists. */
	bool has_found;
};

/* Return whether the hubs may refuse the run's limit per topic. A worker that was refused
 * in one topic would otherwise leave its limit in the others. */
static bool
checks_limit(const struct options *o)
{
	return (o->prefs.has_per_topic && options_consume(o) && !o->force);
}

/* Convert the result of querying a subscription or stored pattern into the
 * status with which the surveyed task would fail, or BK_OK. A hub that refuses a
 * limit says `why`. */
static enum bk_status
predict_status(void *arg, enum bk_status status, const char *why)
{
	struct survey *s = arg;
	const struct options *o = s->task;

	/* The removal itself reports a missing subscription, and goes on. */
	if (o->task == TASK_UNSUBSCRIBE) {
		s->has_found |= status != BK_ENOENTRY;
		return (status == BK_EHELD || status == BK_ENOENTRY ? BK_OK :
								      status);
	}
	if (status == BK_EHELD && checks_limit(o) && (why != NULL || !o->wait))
		return (status);
	if (o->wait)
		return (BK_OK);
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
	if (topic_is_named(t))
		return;
	bk_log(++s->named <= NAMED_MAX ? BK_LOG_WARNING : BK_LOG_INFO,
	    "%.*s: removing the pattern also removes this subscription, even "
	    "if it was created by name; unacknowledged messages: %" PRIu64,
	    TOPIC_TEXT(t), lag);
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

static int
judge_topic(void *arg, const struct topic *t, enum bk_status status,
    const struct bk_hub_response *position)
{
	struct survey *s = arg;
	const struct options *o = s->task;
	bool is_named = topic_is_named(t);
	char why[BK_HUB_REFUSAL_MAX];

	if (bk_hub_limit_is_refused(position)) {
		topic_report(t, status, bk_hub_refusal_text(position, why));
		return (bk_status_exit(status));
	}
	if (o->task == TASK_READ && o->wait)
		return (0);
	if (status == BK_OK && o->task == TASK_UNSUBSCRIBE) {
		/* The hub keeps a subscription that another pattern covers. */
		size_t patterns = position->result.len == 4 ?
		    bk_be32_get(position->result.data) :
		    0;

		if (patterns <= patterns_count(o, topic_name(t))) {
			count_removal(s, t, bk_hub_lag(position));
		} else if (is_named && !o->force) {
			topic_report(t, status, BK_HUB_IN_PATTERN);
			return (EX_USAGE);
		}
	}
	if (!is_named && (status == BK_OK || status == BK_ENOENTRY))
		return (0);
	if (status == BK_ENOENTRY && o->task == TASK_UNSUBSCRIBE &&
	    report_misplaced(o, t))
		return (EX_USAGE);
	if ((status = predict_status(s, status, NULL)) != BK_OK)
		topic_report(t, status, NULL);
	return (bk_status_exit(status));
}

static int
examine(struct survey *s, struct bk_buf *names, bool await_hub)
{
	const struct session_queries queries = {.topic = judge_topic,
	    .pattern = predict_status,
	    .arg = s};
	struct options o = *s->task;

	o.task = TASK_SURVEY;
	o.command = NULL;
	o.prefs.checks_per_topic = checks_limit(s->task);
	o.shared = o.force = o.wait = o.prefs.has_per_topic = false;
	o.hubs.await_hub &= await_hub;
	return (run_topics(&o, names, &queries));
}

static void
confirm_removal(const struct survey *s)
{
	const struct options *o = s->task;
	char amount[128] = "";

	if (s->messages > 0 || s->subscriptions > 1)
		(void)snprintf(amount, sizeof(amount),
		    " (subscriptions: %" PRIu64
		    ", unacknowledged messages: %" PRIu64 ")",
		    s->subscriptions, s->messages);
	bk_confirm(o->yes, "unsubscribe %s from %s%s%s", o->subscriber,
	    options_first_name(o),
	    o->ntopics + o->npatterns + (o->list != NULL) > 1 ? " and others" :
								"",
	    amount);
	if (o->yes && (s->messages > 0 || s->named > NAMED_MAX))
		bk_log(BK_LOG_WARNING,
		    "%s: unsubscribing (subscriptions: %" PRIu64
		    ", unacknowledged messages: %" PRIu64 ")",
		    o->subscriber, s->subscriptions, s->messages);
}

static bool
has_suspect_operand(const struct options *o)
{
	for (size_t i = 0; i < o->ntopics; i++)
		if (bk_opt_resemblance(i > 0 ? o->topics[i - 1] : NULL,
			o->topics[i]) != NULL)
			return (true);
	return (false);
}

static int
survey_removal(struct survey *s, struct bk_buf *names)
{
	const struct options *o = s->task;
	bool is_refused = !o->yes && !bk_can_confirm();
	int status;

	if (o->yes && o->force && !bk_log_shows(BK_LOG_WARNING) &&
	    !has_suspect_operand(o))
		return (0);
	/* If confirmation is impossible, report only that error. The log level
	 * BK_LOG_NOTICE hides the errors and warnings of the survey. */
	if (is_refused)
		bk_log_level(BK_LOG_NOTICE);
	status = examine(s, names, !is_refused);
	if (is_refused)
		bk_log_level(BK_LOG_ERROR);
	if ((status == 0 && (s->has_found || s->subscriptions > 0)) ||
	    is_refused)
		confirm_removal(s);
	return (status);
}

/* Return whether to check the rights on the topics of a run that subscribes to
 * them whether or not the subscriptions exist. The check doubles the requests
 * and makes all topics wait for the slowest, so a consumer and the topics of a
 * file get it only if the run can skip messages. */
static bool
checks_rights(const struct options *o)
{
	return (o->subscriber != NULL && o->npatterns == 0 &&
	    (o->seek != BK_SEEK_NONE ||
		(o->list == NULL && !options_consume(o))));
}

int
survey_run(const struct options *o, struct bk_buf *names)
{
	struct survey s = {.task = o};
	bool is_streamed = o->list != NULL && names->data == NULL;
	bool has_one_operand =
	    o->list == NULL && o->ntopics + o->npatterns == 1;

	if (o->task == TASK_UNSUBSCRIBE)
		return (survey_removal(&s, names));
	if (o->task != TASK_READ || is_streamed || has_one_operand)
		return (0);
	if (!checks_limit(o) &&
	    (o->wait ||
		(o->mode == BK_HUB_CREATE_OR_ATTACH && !checks_rights(o))))
		return (0);
	return (examine(&s, names, true));
}
