/* jobs.c - the destination that turns each message into a job. */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"
#include "hub-sub/print/output.h"

#include <stdlib.h>
#include <sys/param.h>

static bool
accept_message(struct destination *d, struct topic *t,
    const struct bk_hub_response *delivery)
{
	struct jobs *all = (struct jobs *)d;
	const struct options *o = all->o;
	struct job *j = job_new(all, t, delivery);

	if (j == NULL) {
		session_out_of_memory(d->session);
		return (false);
	}
	if (o->max_tries != 0 && o->subscriber != NULL && !all->warned &&
	    !assignment_is_stored(t)) {
		bk_log(BK_LOG_WARNING,
		    "%.*s: the hub does not store try counts, so --max-tries "
		    "counts only the tries of this process; upgrade all hubs",
		    TOPIC_TEXT(t));
		all->warned = true;
	}
	job_arrived(j, (int64_t)MIN(delivery->wait_ms, UINT32_MAX) * BK_MS);
	return (queue_accepts(all, t));
}

/* Tell the hubs that a planned stop has begun, so that the running tries do not
 * count if this process is killed or disconnected before they end. */
static void
withdraw_tries(struct destination *d)
{
	const struct job *j;

	TAILQ_FOREACH(j, &((struct jobs *)d)->queue[RUNNING], next) {
		try_report(j, BK_OUTCOME_TRIED, 0);
		assignment_flush(j->topic);
	}
}

/* Withdraw the unfinished tries that a shutdown leaves behind: all of them after
 * a signal, and otherwise those whose message the reader has not begun to read. */
static void
abandon_tries(struct destination *d)
{
	const struct jobs *all = (struct jobs *)d;
	int64_t unread =
	    all->reader != NULL ? output_unread_from(all->reader) : INT64_MAX;
	const struct job *j;

	TAILQ_FOREACH(j, &all->queue[RUNNING], next)
		if (session_is_signalled(d->session) || j->offset >= unread)
			try_report(j, BK_OUTCOME_RETURNED, 0);
		else
			try_report_start(j, false);
}

static void
wake(struct destination *d, const struct topic *t, const struct bk_id_set *ids)
{
	static const enum job_state waiting[] = {READY, PAUSED, DUE, LAST_TRY};
	struct job *j;

	for (size_t i = 0; i < sizeof(waiting) / sizeof(*waiting); i++)
		TAILQ_FOREACH(j, &((struct jobs *)d)->queue[waiting[i]], next)
			if (j->topic == t && bk_id_set_has(ids, j->message.id))
				job_steered(j);
}

static bool
is_publishing(const void *arg)
{
	const struct jobs *all = arg;

	return (!TAILQ_EMPTY(&all->queue[DEAD_LETTER]));
}

static struct destination_limits
limits(const struct destination *d)
{
	const struct jobs *all = (const struct jobs *)d;
	struct destination_limits l = all->limits;

	l.exclusive = all->suspects > 0;
	return (l);
}

static bool
is_busy(const struct destination *d)
{
	const struct jobs *all = (const struct jobs *)d;

	return (all->nrunning > 0 || !TAILQ_EMPTY(&all->queue[READY]) ||
	    !TAILQ_EMPTY(&all->queue[DUE]) || is_publishing(all) ||
	    !TAILQ_EMPTY(&all->queue[LAST_TRY]));
}

static void
jobs_free(struct destination *d)
{
	struct jobs *all = (struct jobs *)d;
	struct job *j, *next;

	if (all->commands != NULL)
		commands_free(all->commands);
	for (int state = 0; state < NSTATES; state++)
		TAILQ_FOREACH_SAFE(j, &all->queue[state], next, next)
			job_free(j);
	if (all->reader != NULL)
		all->reader->ops->free(all->reader);
	bk_timer_free(all->pace_timer);
	free(all);
}

static const struct destination_ops ops = {
    .take = accept_message,
    .finish = job_finish_all,
    .is_busy = is_busy,
    .free = jobs_free,
    .limits = limits,
    .wake = wake,
    .stopping = withdraw_tries,
    .closing = abandon_tries,
};

struct destination *
jobs_new(struct session *s, const struct options *o, struct bk_hubs *hubs,
    struct reaper *reaper)
{
	struct jobs *all = calloc(1, sizeof(*all));
	const struct output_owner owner = {job_reader_responded, is_publishing,
	    all};

	if (all == NULL ||
	    (all->pace_timer =
		    bk_timer_new(hubs->loop, job_pace_changed, all)) == NULL) {
		free(all);
		return (NULL);
	}
	all->base = (struct destination){.ops = &ops, .session = s};
	all->o = o;
	all->loop = hubs->loop;
	all->dead_letters = (struct bk_dead_letters){.hub = hubs->hub,
	    .ops = &job_dead_letter_ops,
	    .topic = o->dead_letter,
	    .subscriber = o->subscriber,
	    .patterns = o->patterns,
	    .npatterns = o->npatterns,
	    .keyring = o->keyring};
	all->suspect_wait = BK_SUSPECT_WAIT;
	queue_init(all);
	pace_init(all);
	if (o->command != NULL)
		all->commands =
		    commands_new(s, o, hubs->loop, reaper, job_command_ended);
	else
		all->reader = output_new(s, o, hubs->loop, &owner);
	if (all->commands != NULL || all->reader != NULL)
		return (&all->base);
	bk_timer_free(all->pace_timer);
	free(all);
	return (NULL);
}
