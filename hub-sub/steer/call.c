/* call.c - prepares the queries about jobs, and reports their errors. */
#include "hub-sub/steer/steer_impl.h"

#include "base/log/log.h"

struct bk_hub_jobs_call
call_for(const struct steering *s, struct bk_bytes topic)
{
	return ((struct bk_hub_jobs_call){.hub = s->hubs->hub,
	    .topic = topic,
	    .query = {.subscriber = bk_text_bytes(s->o->subscriber),
		.ids = bk_buf_content(&s->o->ids),
		.within = {1, BK_ID_SET_MAX}}});
}

void
steering_fail(struct steering *s, int status)
{
	if (s->exit == 0)
		s->exit = status;
}

const char *
call_failure(struct steering *s, enum bk_status status)
{
	steering_fail(s, bk_status_exit(status));
	s->gives_up |= status == BK_EUNREACHABLE || status == BK_EOUTCOME;
	if (status == BK_ENOENTRY)
		return ("no such subscription");
	if (status != BK_EBADREQ)
		return (bk_hubs_status_text(s->hubs, status));
	s->gives_up = true;
	return ("the hub does not support this command; use hub-relay");
}

bool
call_succeeded(struct steering *s, const struct bk_hub_jobs_call *c,
    enum bk_status status)
{
	/* A pattern also selects the topics of other subscribers. That is an error only if
	 * it selects nothing else. */
	if (status == BK_ENOENTRY && s->o->npatterns > 0 &&
	    !selection_has(&s->named, c->topic) &&
	    ++s->unsubscribed < s->selected.n)
		return (false);
	if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%.*s: %s: %s%s", BYTES_TEXT(c->topic),
		    s->o->subscriber, call_failure(s, status),
		    status == BK_ENOENTRY && s->o->task == TASK_REQUEUE ?
			"; --requeue needs the dead-letter topic and its subscription" :
			"");
	return (status == BK_OK);
}
