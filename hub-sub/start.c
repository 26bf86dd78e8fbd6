/*
 * start.c - starts the topics as their names arrive, a limited number at a time,
 * and starts them again for --wait.
 */
#include "hub-sub/start.h"

#include "client/hub/hub_consumer.h"
#include "hub-sub/conf/topic_list.h"
#include "hub-sub/hint.h"
#include "hub-sub/match.h"
#include "hub-sub/request.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"

#include <assert.h>

/* The retry interval of --wait, for hubs that do not notify a waiting client
 * when a subscription becomes free. */
#define RETRY_INTERVAL (250 * BK_MS)

static void
start_topic(struct run *r, struct topic *t)
{
	assert(!t->beginning);
	t->beginning = true;
	r->nbeginning++;
	request_begin(t);
}

void
start_topics(void *arg)
{
	struct run *r = arg;
	struct bk_bytes name;
	struct topic *t;
	enum list_result got = LIST_TOPIC;

	/* A repeated topic ends inside start_topic(), which leads back here. */
	if (r->listing)
		return;
	r->listing = true;
	while (!r->listed && !r->ending && r->nbeginning < PENDING_MAX &&
	    (got = topic_list_next(r->list, &name)) == LIST_TOPIC) {
		if (matches_replace(r->o, name))
			continue;
		if ((t = topic_add(r, name)) == NULL)
			break;
		r->ntopics++;
		start_topic(r, t);
	}
	r->listing = false;
	if (got == LIST_TOPIC || got == LIST_WAIT)
		return;
	r->listed = true;
	if (r->survey == NULL)
		bk_buf_fini(r->names);
	if (got == LIST_BAD)
		run_end(r, topic_list_exit(r->list));
	run_end_if_no_topics(r);
}

void
start_matched(void *arg)
{
	struct run *r = arg;
	enum topic_origin origin;
	struct bk_bytes name;
	struct topic *t;

	if (r->matching)
		return;
	r->matching = true;
	while (!r->ending && r->nbeginning < PENDING_MAX &&
	    matches_next(r->matches, &name, &origin) &&
	    (t = topic_add(r, name)) != NULL) {
		t->origin = (uint8_t)origin;
		t->is_skipped = options_is_dead_letter_topic(r->o, name);
		r->ntopics++;
		start_topic(r, t);
	}
	r->matching = false;
}

void
start_responded(struct topic *t)
{
	struct run *r = t->run;

	if (!t->beginning)
		return;
	assert(r->nbeginning > 0);
	t->beginning = false;
	if (r->nbeginning-- == PENDING_MAX) {
		start_topics(r);
		start_matched(r);
	}
}

bool
start_is_complete(const struct run *r)
{
	return (r->listed && r->nbeginning == 0 && TAILQ_EMPTY(&r->again) &&
	    matches_are_current(r->matches));
}

static void
retry_by(struct run *r, int64_t due)
{
	if (due >= r->retry_due)
		return;
	r->retry_due = due;
	bk_timer_set(r->retry_timer, due - bk_clock_now());
}

void
start_again_now(void *arg)
{
	retry_by(arg, bk_clock_now());
}

bool
start_again_later(struct topic *t, enum bk_status status,
    const struct bk_hub_response *refusal)
{
	struct run *r = t->run;

	if (!r->o->wait || (!r->ending && bk_clock_now() >= r->wait_deadline))
		return (false);
	hint_waiting(t->run, topic_name(t), status);
	retry_by(r,
	    bk_hub_will_notify(t->sub, refusal) ?
		r->wait_deadline :
		bk_clock_now() + RETRY_INTERVAL);
	bk_hub_sub_free(t->sub);
	t->sub = NULL;
	t->state = TOPIC_RETRIED;
	TAILQ_INSERT_TAIL(&r->again, t, waits);
	return (true);
}

void
start_again(void *arg)
{
	struct run *r = arg;
	struct topics again;
	struct topic *t;

	r->retry_due = BK_FOREVER;
	TAILQ_INIT(&again);
	TAILQ_CONCAT(&again, &r->again, waits);
	while (!r->ending && (t = TAILQ_FIRST(&again)) != NULL) {
		TAILQ_REMOVE(&again, t, waits);
		start_topic(r, t);
	}
}
