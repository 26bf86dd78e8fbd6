/*
 * start.c - starts the topics as their names arrive, a limited number at a time,
 * and starts them again for --wait.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "base/xalloc.h"
#include "hub-sub/conf/patterns.h"
#include "hub-sub/conf/topic_list.h"

static void
start_topic(struct topic *t)
{
	pending_add(t);
	request_begin(t);
}

void
start_topics(void *arg)
{
	struct session *s = arg;
	struct bk_bytes name;
	struct topic *t;
	enum list_result got = LIST_TOPIC;

	/* A repeated topic ends inside start_topic(), which leads back here. */
	if (s->listing)
		return;
	s->listing = true;
	while (!s->listed && !s->ending && s->nbeginning < PENDING_MAX &&
	    (got = topic_list_next(s->list, &name)) == LIST_TOPIC) {
		/* A pattern will bring this topic too. A consumer needs no such check,
		 * because the hub client refuses to subscribe twice. */
		if (!options_consume(s->o) && patterns_count(s->o, name) > 0)
			continue;
		t = xnonnull(bk_subscriber_add(s->topics, name));
		s->ntopics++;
		start_topic(t);
	}
	s->listing = false;
	if (got == LIST_TOPIC || got == LIST_WAIT)
		return;
	s->listed = true;
	if (s->o->task != TASK_SURVEY)
		bk_buf_fini(s->names);
	if (got == LIST_BAD)
		session_end(s, topic_list_exit(s->list));
	session_end_if_no_topics(s);
}

void
start_matched(void *arg)
{
	struct session *s = arg;
	struct topic *t;

	if (s->matching)
		return;
	s->matching = true;
	while (!s->ending && s->nbeginning < PENDING_MAX &&
	    (t = bk_subscriber_next_match(s->topics)) != NULL) {
		t->is_skipped =
		    options_is_dead_letter_topic(s->o, topic_name(t));
		s->ntopics++;
		start_topic(t);
	}
	s->matching = false;
}

void
start_more(struct session *s)
{
	start_topics(s);
	start_matched(s);
}

bool
start_is_complete(const struct session *s)
{
	return (s->listed && s->nbeginning == 0 && TAILQ_EMPTY(&s->again) &&
	    bk_subscriber_is_current(s->topics));
}

void
start_again(void *arg)
{
	struct session *s = arg;
	struct topics again;
	struct topic *t;

	s->retry_due = BK_FOREVER;
	TAILQ_INIT(&again);
	TAILQ_CONCAT(&again, &s->again, waits);
	while (!s->ending && (t = TAILQ_FIRST(&again)) != NULL) {
		TAILQ_REMOVE(&again, t, waits);
		start_topic(t);
	}
}
