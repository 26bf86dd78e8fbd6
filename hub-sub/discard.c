/* discard.c - adds up the loss in all selected topics, and asks one question. */
#include "hub-sub/discard.h"

#include "base/log/log.h"
#include "base/os/blocking.h"
#include "base/xalloc.h"
#include "client/core/error_rank.h"
#include "config/opt/confirm.h"
#include "connect/hub_inspect.h"
#include "env/fiber.h"
#include "format/format.h"
#include "hub-sub/loss.h"
#include "hub-sub/steer/selection.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

#define TOPICS_AT_ONCE 64
/* After this time, an unattended standby checks each topic when it subscribes. */
#define STANDBY_TIMEOUT (5 * BK_SECOND)
#define NAMED_MAX 5 /* the most topics that get a warning of their own */

struct census {
	struct loss loss;
	struct selection selected;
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

static enum bk_status
count_topic(void *arg, size_t i)
{
	struct census *s = arg;

	return (unless_harmless(loss_count(&s->loss, s->selected.topics[i])));
}

/* All matching topics count, because even a new pattern changes the subscriptions that
 * were created by name. */
static enum bk_status
count_all(struct census *s, const struct bk_buf *names)
{
	const struct options *o = s->loss.o;
	enum bk_status status = selection_add_named(&s->selected, o, names);

	for (size_t i = 0; i < o->npatterns && status == BK_OK; i++)
		status = unless_harmless(selection_add_matches(&s->selected,
		    s->loss.hubs, o->subscriber, o->patterns[i]));
	selection_sort(&s->selected);
	s->loss.deadline = bk_clock_now() + BK_INSPECT_TIME;
	if (status == BK_OK)
		status = bk_fiber_each(bk_loop_env(s->loss.hubs->loop),
		    s->selected.n, TOPICS_AT_ONCE, count_topic, s);
	selection_fini(&s->selected);
	return (status);
}

static bool
has_several_topics(const struct options *o)
{
	return (o->ntopics + o->npatterns + (o->list != NULL) > 1);
}

static void
ask(const struct options *o, const char *amount)
{
	struct bk_buf whose = {0};

	xcheck(bk_put_escaped(&whose, bk_text_bytes(o->subscriber)));
	xbuf_printf(&whose, " in ");
	xcheck(bk_put_escaped(&whose, bk_text_bytes(options_first_name(o))));
	if (o->prefs.bound == 0)
		bk_announce(
		    "to look at messages without discarding any, use --peek");
	bk_confirm(false, "discard %s unacknowledged messages of %.*s%s",
	    amount, (int)bk_buf_len(&whose), (const char *)bk_buf_head(&whose),
	    has_several_topics(o) ? " and other topics" : "");
	bk_buf_fini(&whose);
}

static int
ask_if_lost(const struct loss *l)
{
	char amount[160], others[64] = "";

	if (l->narrows_filter && bk_can_confirm())
		bk_log(BK_LOG_WARNING,
		    "%s: --where is stored with the subscription, so later "
		    "runs also discard the messages that do not match",
		    l->o->subscriber);
	if (l->messages == 0 && l->of_others == 0)
		return (0);
	if (l->is_uncounted && !bk_can_confirm())
		return (bk_refuse_uncounted(l->o->subscriber));
	if (l->of_others > 0)
		(void)snprintf(others, sizeof(others),
		    "%" PRIu64 " messages of other subscribers and ",
		    l->of_others);
	(void)snprintf(amount, sizeof(amount),
	    "%s%s%" PRIu64 " of the %" PRIu64, others,
	    l->is_upper_bound ? "up to " : "", l->messages, l->backlog);
	ask(l->o, amount);
	return (0);
}

static bool
may_discard(const struct options *o)
{
	return (o->task == TASK_READ && o->subscriber != NULL &&
	    (o->mode != BK_HUB_CREATE || o->npatterns > 0) &&
	    (options_move_implicitly(o) || o->prefs.bound > 0 ||
		bk_buf_len(&o->where) > 0));
}

static void
warn_if_filtered(const struct loss *l, struct bk_bytes topic, bool has_others)
{
	if (l->filtered > 0)
		bk_log(BK_LOG_WARNING,
		    "%.*s%s: %s: --where discards %s%" PRIu64 " of the %" PRIu64
		    " unacknowledged messages; to look at messages without discarding any, use --peek",
		    (int)topic.len, (const char *)topic.data,
		    has_others ? " and other topics" : "", l->o->subscriber,
		    l->is_upper_bound ? "up to " : "", l->filtered, l->backlog);
}

/* Warn if --where may discard messages of the topic, and ask once for all topics. */
static void
check_filter(const struct options *o, const struct topic *t,
    const struct bk_hub_response *position)
{
	static uint64_t affected;
	const struct loss l = {.o = o,
	    .filtered = bk_hub_lag(position),
	    .backlog = bk_hub_lag(position),
	    .is_upper_bound = true};

	if (l.backlog == 0 || !loss_narrows_filter(o, &position->prefs))
		return;
	if (++affected <= NAMED_MAX)
		warn_if_filtered(&l, topic_name(t), false);
	else if (affected == NAMED_MAX + 1)
		bk_log(BK_LOG_WARNING,
		    "--where may also discard unacknowledged messages in other "
		    "topics; further warnings of this kind are suppressed");
	if (affected == 1 && !o->yes) {
		bk_blocking_begin();
		bk_confirm(false,
		    "discard an unknown number of unacknowledged messages of %s in %.*s and later topics",
		    o->subscriber, TOPIC_TEXT(t));
		bk_blocking_end();
	}
}

static bool
may_lose(const struct options *o, const struct bk_hub_response *position)
{
	/* A bound also applies to the backlogs of the other subscribers. */
	return (loss_lowers_bound(o, &position->prefs) ||
	    (bk_hub_lag(position) > 0 &&
		(options_move_implicitly(o) ||
		    loss_narrows_filter(o, &position->prefs))));
}

/* Examine a topic just before it is subscribed to, when there is no time to read its
 * messages. */
static int
check_topic(const struct options *o, const struct topic *t,
    enum bk_status status, const struct bk_hub_response *position)
{
	if (o->yes || bk_can_confirm()) {
		if (status == BK_OK)
			check_filter(o, t, position);
		return (0);
	}
	if (status == BK_OK && !may_lose(o, position))
		return (0);
	if (status != BK_OK && unless_harmless(status) == BK_OK)
		return (0);
	bk_log(BK_LOG_ERROR,
	    "%.*s: %s: cannot count the messages that would be discarded; use -y to confirm",
	    TOPIC_TEXT(t), o->subscriber);
	return (EX_TEMPFAIL);
}

/* A standby without a terminal must outlast an outage of the hubs. */
static bool
is_unattended_standby(const struct options *o)
{
	return (o->wait && !bk_can_confirm());
}

static int
handle_failed_count(const struct options *o, enum bk_status status)
{
	if (!o->yes && !bk_can_confirm())
		return (bk_refuse_uncounted(o->subscriber));
	if (status == BK_EUNREACHABLE)
		return (bk_status_exit(status));
	if (!o->yes)
		ask(o, "an unknown number of");
	return (0);
}

static int
examine(const struct options *o, const struct bk_buf *names,
    struct session_queries *queries)
{
	const struct bk_hub_events events = {0};
	struct census s = {.loss = {.o = o, .only_filter = o->yes}};
	struct bk_hubs_config config = o->hubs;
	enum bk_status status;

	config.existing = true;
	if (is_unattended_standby(o))
		config.timeout = STANDBY_TIMEOUT;
	else if (o->wait && o->wait_for > BK_HUB_TIMEOUT)
		config.timeout = o->wait_for;
	status = bk_hubs_open(&config, &events, NULL, &s.loss.hubs);
	if (status == BK_ENONODE && config.cluster == NULL)
		return (0);
	if (status == BK_EUNREACHABLE && !o->wait)
		return (handle_failed_count(o, status));
	if (status != BK_OK)
		return (bk_status_exit(status));
	status = count_all(&s, names);
	if (status != BK_OK && is_unattended_standby(o))
		queries->guard = check_topic;
	else if (status != BK_OK)
		bk_log(status == BK_EUNREACHABLE ? BK_LOG_ERROR :
						   BK_LOG_WARNING,
		    "%s: %s: cannot count the messages that would be discarded: %s",
		    options_first_name(o), o->subscriber,
		    bk_hubs_status_text(s.loss.hubs, status));
	bk_hubs_close(s.loss.hubs);
	if (status != BK_OK)
		return (queries->guard != NULL ?
			0 :
			handle_failed_count(o, status));
	if (!o->yes)
		return (ask_if_lost(&s.loss));
	warn_if_filtered(&s.loss, bk_text_bytes(options_first_name(o)),
	    has_several_topics(o));
	return (0);
}

int
discard_confirm(const struct options *o, const struct bk_buf *names,
    struct session_queries *queries)
{
	bool is_streamed = o->list != NULL && names->data == NULL;

	if (!may_discard(o))
		return (0);
	/* The session itself warns about the other options. */
	if (o->yes &&
	    (bk_buf_len(&o->where) == 0 || !bk_log_shows(BK_LOG_WARNING)))
		return (0);
	if (!is_streamed && !(o->yes && o->wait))
		return (examine(o, names, queries));
	if (!o->yes && bk_can_confirm() &&
	    (options_move_implicitly(o) || o->prefs.bound > 0)) {
		bk_log(BK_LOG_WARNING,
		    "%s: cannot examine topics that arrive through a pipe",
		    o->list);
		ask(o, "an unknown number of");
	} else {
		queries->guard = check_topic;
	}
	return (0);
}
