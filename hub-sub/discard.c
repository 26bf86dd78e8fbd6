/* discard.c - adds up the loss in all selected topics, and asks one question. */
#include "hub-sub/discard.h"

#include "base/array.h"
#include "base/log.h"
#include "client/core/error_rank.h"
#include "client/hub/hub_match.h"
#include "config/opt/confirm.h"
#include "connect/hub_inspect.h"
#include "env/fiber.h"
#include "format/format.h"
#include "hub-sub/conf/topic_list.h"
#include "hub-sub/loss.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TOPICS_AT_ONCE 64

struct selection {
	struct loss loss;
	struct bk_bytes *topics; /* each name is allocated */
	size_t ntopics;
	bool lacks_memory;
	struct bk_hub_match *search;
	struct bk_event searched;
};

/* Hide a failure that the run itself will meet before it can discard anything. */
static enum bk_status
unless_harmless(enum bk_status status)
{
	if (status == BK_ENOENTRY || status == BK_EHELD ||
	    status == BK_EBADVERSION || bk_error_is_refusal(status))
		return (BK_OK);
	return (status);
}

static void
select_topic(struct selection *s, struct bk_bytes name)
{
	uint8_t *copy;

	if (BK_ARRAY_GROW(s->topics, s->ntopics) == -1 ||
	    (copy = malloc(name.len)) == NULL) {
		s->lacks_memory = true;
		return;
	}
	memcpy(copy, name.data, name.len);
	s->topics[s->ntopics].data = copy;
	s->topics[s->ntopics++].len = name.len;
}

static void
on_matches(void *arg)
{
	struct selection *s = arg;
	struct bk_bytes name;
	bool is_new;

	while (bk_hub_match_next(s->search, &name, &is_new))
		select_topic(s, name);
}

static void
on_searched(void *arg, enum bk_status status, const char *why)
{
	struct selection *s = arg;

	(void)why;
	bk_event_complete(&s->searched, status);
}

static void
on_waiting(void *arg, enum bk_status status)
{
	(void)arg;
	bk_log(BK_LOG_DEBUG, "listing the topics again: %s",
	    bk_status_text(status));
}

/* Select all matching topics. Even a new pattern changes the subscriptions that were
 * created by name. */
static enum bk_status
select_matches(struct selection *s, const char *pattern)
{
	static const struct bk_hub_match_events events = {on_matches,
	    on_searched, on_waiting};
	const struct bk_hub_match_params p = {.pattern = bk_text_bytes(pattern),
	    .subscriber = bk_text_bytes(s->loss.o->subscriber),
	    .mode = BK_HUB_ATTACH,
	    .flags = BK_MATCH_LIVE};
	const struct bk_hubs *h = s->loss.hubs;
	enum bk_status status;

	if ((s->search = bk_hub_match_new(h->hub, &p, &events, s)) == NULL)
		return (BK_ENOMEM);
	status = bk_event_wait(bk_loop_env(h->loop), &s->searched, BK_FOREVER);
	bk_hub_match_free(s->search);
	return (unless_harmless(status));
}

static enum bk_status
select_all(struct selection *s, const struct bk_buf *names)
{
	const struct options *o = s->loss.o;
	struct topic_list *list = topic_list_new(o, names, NULL, NULL, NULL);
	enum bk_status status = BK_OK;
	struct bk_bytes name;

	if (list == NULL)
		return (BK_ENOMEM);
	while (topic_list_next(list, &name) == LIST_TOPIC)
		select_topic(s, name);
	topic_list_free(list);
	for (size_t i = 0; i < o->npatterns && status == BK_OK; i++)
		status = select_matches(s, o->patterns[i]);
	return (s->lacks_memory ? BK_ENOMEM : status);
}

static int
compare_names(const void *left, const void *right)
{
	const struct bk_bytes *a = left, *b = right;

	if (a->len != b->len)
		return (a->len < b->len ? -1 : 1);
	return (memcmp(a->data, b->data, a->len));
}

static enum bk_status
count_topic(void *arg, size_t i)
{
	struct selection *s = arg;

	if (i > 0 && bk_bytes_equal(s->topics[i - 1], s->topics[i]))
		return (BK_OK);
	return (unless_harmless(loss_count(&s->loss, s->topics[i])));
}

static enum bk_status
count_all(struct selection *s, const struct bk_buf *names)
{
	enum bk_status status = select_all(s, names);

	if (status == BK_OK && s->ntopics > 0) {
		qsort(s->topics, s->ntopics, sizeof(*s->topics), compare_names);
		s->loss.deadline = bk_clock_now() + BK_INSPECT_TIME;
		status = bk_fiber_each(bk_loop_env(s->loss.hubs->loop),
		    s->ntopics, TOPICS_AT_ONCE, count_topic, s);
	}
	for (size_t i = 0; i < s->ntopics; i++)
		free((void *)(uintptr_t)s->topics[i].data);
	free(s->topics);
	return (status);
}

static void
ask(const struct options *o, const char *amount)
{
	struct bk_buf whose = {0};

	(void)bk_put_escaped(&whose, bk_text_bytes(o->subscriber));
	(void)bk_buf_printf(&whose, " in ");
	(void)bk_put_escaped(&whose, bk_text_bytes(options_first_name(o)));
	if (o->prefs.bound == 0)
		bk_announce(
		    "to look at messages without discarding any, use --peek");
	bk_confirm(false, "discard %s unacknowledged messages of %.*s%s",
	    amount, (int)bk_buf_len(&whose), (const char *)bk_buf_head(&whose),
	    o->ntopics + o->npatterns + (o->list != NULL) > 1 ?
		" and other topics" :
		"");
	bk_buf_fini(&whose);
}

static void
ask_if_lost(const struct loss *l)
{
	char amount[160], others[64] = "";

	if (l->narrows_filter)
		bk_log(BK_LOG_WARNING,
		    "%s: --where is stored with the subscription, so later "
		    "runs also discard the messages that do not match",
		    l->o->subscriber);
	if (l->messages == 0 && l->of_others == 0)
		return;
	if (l->of_others > 0)
		(void)snprintf(others, sizeof(others),
		    "%" PRIu64 " messages of other subscribers and ",
		    l->of_others);
	(void)snprintf(amount, sizeof(amount),
	    "%s%s%" PRIu64 " of the %" PRIu64, others,
	    l->is_upper_bound ? "up to " : "", l->messages, l->backlog);
	ask(l->o, amount);
}

static bool
may_discard(const struct options *o)
{
	return (o->task == TASK_READ && o->subscriber != NULL &&
	    (o->mode != BK_HUB_CREATE || o->npatterns > 0) &&
	    (options_move_implicitly(o) || o->prefs.bound > 0 ||
		bk_buf_len(&o->where) > 0));
}

int
discard_confirm(const struct options *o, const struct bk_buf *names)
{
	const struct bk_hub_events events = {0};
	struct selection s = {.loss.o = o};
	struct bk_hubs_config config = o->hubs;
	enum bk_status status;
	bool gives_up;

	if (o->yes || !may_discard(o) || !bk_is_interactive())
		return (0);
	if (o->list != NULL && names->data == NULL) {
		bk_log(BK_LOG_WARNING,
		    "%s: cannot examine topics that arrive through a pipe",
		    o->list);
		ask(o, "an unknown number of");
		return (0);
	}
	config.existing = true;
	if (o->wait && o->wait_for > BK_HUB_TIMEOUT)
		config.timeout = o->wait_for;
	status = bk_hubs_open(&config, &events, NULL, &s.loss.hubs);
	if (status != BK_OK)
		return (status == BK_ENONODE && config.cluster == NULL ?
			0 :
			bk_status_exit(status));
	status = count_all(&s, names);
	gives_up = status == BK_EUNREACHABLE;
	if (status != BK_OK)
		bk_log(gives_up ? BK_LOG_ERROR : BK_LOG_WARNING,
		    "%s: cannot count the messages that would be discarded: %s",
		    o->subscriber, bk_hubs_status_text(s.loss.hubs, status));
	bk_hubs_close(s.loss.hubs);
	if (gives_up)
		return (bk_status_exit(status));
	if (status == BK_OK)
		ask_if_lost(&s.loss);
	else
		ask(o, "an unknown number of");
	return (0);
}
