/*
 * match.c - turns the patterns of --match into topics, which hub-sub then
 * handles like its operands.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_match.h"
#include "hub-sub/conf/patterns.h"

#include <stdlib.h>

struct match {
	struct matches *all;
	const char *pattern;
	struct bk_hub_match *search;
};

struct matches {
	struct session *session;
	void (*ready)(void *arg);
	void *arg;
	struct match each[];
};

bool
matches_replace(const struct options *o, struct bk_bytes topic)
{
	return (!options_consume(o) && patterns_count(o, topic) > 0);
}

static void
on_readable(void *arg)
{
	const struct match *m = arg;

	m->all->ready(m->all->arg);
}

static void
on_ended(void *arg, enum bk_status status, const char *why)
{
	const struct match *m = arg;
	struct session *s = m->all->session;

	if (s->o->task == TASK_SURVEY)
		status = s->queries->pattern(s->queries->arg, status);
	if (status != BK_OK)
		report_failure(s, bk_text_bytes(m->pattern), status, why);
	session_topic_ended(s, bk_status_exit(status));
}

static void
on_waiting(void *arg, enum bk_status status)
{
	const struct match *m = arg;

	hint_waiting(m->all->session, bk_text_bytes(m->pattern), status);
}

static struct bk_hub_match_params
params_of(const struct session *s)
{
	const struct options *o = s->o;
	struct bk_hub_match_params p = {
	    .subscriber = o->subscriber != NULL ? s->subscriber : s->self,
	    .mode = o->task == TASK_READ ? o->mode : BK_HUB_ATTACH,
	    .prefs = o->prefs,
	    .partial = o->task == TASK_SURVEY,
	};

	if (o->subscriber == NULL)
		p.flags |= BK_MATCH_LIVE;
	if (options_consume(o))
		p.flags |= BK_MATCH_WATCH;
	if (o->shared)
		p.flags |= BK_MATCH_SHARED;
	if (o->force)
		p.flags |= BK_MATCH_FORCE;
	if (o->task == TASK_UNSUBSCRIBE)
		p.flags |= BK_MATCH_REMOVE;
	if (o->wait)
		p.wait_until = o->wait_for == BK_FOREVER ?
		    BK_FOREVER :
		    bk_clock_now() + o->wait_for;
	return (p);
}

struct matches *
matches_new(struct session *s, void (*ready)(void *arg), void *arg)
{
	static const struct bk_hub_match_events events = {on_readable, on_ended,
	    on_waiting, NULL};
	struct bk_hub_match_params p = params_of(s);
	struct matches *all =
	    calloc(1, sizeof(*all) + s->o->npatterns * sizeof(*all->each));

	if (all == NULL)
		return (NULL);
	all->session = s;
	all->ready = ready;
	all->arg = arg;
	for (size_t i = 0; i < s->o->npatterns; i++) {
		struct match *m = &all->each[i];

		m->all = all;
		m->pattern = s->o->patterns[i];
		p.pattern = bk_text_bytes(m->pattern);
		m->search = bk_hub_match_new(s->hubs->hub, &p, &events, m);
		if (m->search == NULL) {
			matches_free(all);
			return (NULL);
		}
	}
	return (all);
}

void
matches_free(struct matches *all)
{
	if (all == NULL)
		return;
	for (size_t i = 0; i < all->session->o->npatterns; i++)
		bk_hub_match_free(all->each[i].search);
	free(all);
}

bool
matches_next(struct matches *all, struct bk_bytes *topic,
    enum topic_origin *origin)
{
	const struct options *o = all->session->o;
	bool is_new;

	for (size_t i = 0; i < o->npatterns; i++)
		while (bk_hub_match_next(all->each[i].search, topic, &is_new)) {
			/* Skip a topic that also matches an earlier pattern, to
			 * avoid returning it twice. */
			if (patterns_count_first(o, i, *topic) > 0 ||
			    (options_is_dead_letter_topic(o, *topic) &&
				!(options_consume(o) &&
				    bk_dead_letter_must_clear(o->subscriber))))
				continue;
			*origin = is_new ? TOPIC_CREATED : TOPIC_MATCHED;
			return (true);
		}
	return (false);
}

bool
matches_are_current(const struct matches *all)
{
	for (size_t i = 0; i < all->session->o->npatterns; i++)
		if (!bk_hub_match_is_current(all->each[i].search))
			return (false);
	return (true);
}
