/* survey.c - examines the subscriptions before hub-sub changes any of them. */
#include "hub-sub/survey.h"

#include "base/log.h"
#include "config/opt/confirm.h"
#include "config/opt/opt.h"
#include "hub-sub/survey_verdict.h"

#include <inttypes.h>
#include <stdio.h>

static int
examine(struct survey *s, struct bk_buf *names, bool await_hub)
{
	struct options o = *s->task;

	o.task = TASK_SURVEY;
	o.command = NULL;
	o.shared = o.force = o.wait = false;
	o.hubs.await_hub &= await_hub;
	return (run_topics(&o, names, s));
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

	if (o->task == TASK_UNSUBSCRIBE)
		return (survey_removal(&s, names));
	if (o->task != TASK_READ ||
	    (o->mode == BK_HUB_CREATE_OR_ATTACH && !checks_rights(o)) ||
	    o->wait || is_streamed ||
	    (o->list == NULL && o->ntopics + o->npatterns == 1))
		return (0);
	return (examine(&s, names, true));
}
