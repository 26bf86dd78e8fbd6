/*
 * consumer.c - replaces the parts of hub-sub that need a real process. A command is a
 * timer. Only hub-sub sees these functions; see t/programs.mk.
 */
#include "t/sim/retry/consumer.h"

#include "hub-sub/conf/topic_list.h"
#include "hub-sub/jobs/command.h"
#include "hub-sub/jobs/jobs.h"
#include "hub-sub/print/output.h"
#include "tool/progress.h"

#include <stdio.h>
#include <stdlib.h>

struct commands {
	struct consumer *consumer;
	struct bk_loop *loop;
	void (*ended)(struct command *c, const char *reply);
	TAILQ_HEAD(, command) running;
};

struct topic_list {
	const struct options *o;
	size_t next;
};

void
consumer_main(struct program *p)
{
	static const struct bk_hub_events events = {
	    .published = bk_dead_letter_published};
	static const struct session_queries no_queries;
	const struct consumer *c = p->arg;
	const struct bk_hub_config config = {.addresses = &c->hub_address,
	    .naddresses = 1};
	struct bk_hubs hubs = {.loop = p->loop,
	    .hub = sim_checked(bk_hub_new(p->loop, &config, &events, NULL))};
	struct bk_buf names = {0};
	struct session *s =
	    sim_checked(session_new(&c->options, &hubs, &names, &no_queries));
	struct destination *d =
	    sim_checked(jobs_new(s, &c->options, &hubs, NULL));
	int status = session_run(s, d).status;

	if (!p->node->dead)
		life_fail(p->machine->life, "hub-sub exits %d", status);
	d->ops->free(d);
	session_free(s);
	bk_hub_free(hubs.hub);
}

struct commands *
commands_new(struct session *s, const struct options *o, struct bk_loop *loop,
    struct reaper *reaper, void (*ended)(struct command *c, const char *reply))
{
	struct commands *all = sim_checked(malloc(sizeof(*all)));

	(void)s;
	(void)o;
	(void)reaper;
	*all = (struct commands){.consumer = program_current()->arg,
	    .loop = loop,
	    .ended = ended};
	TAILQ_INIT(&all->running);
	return (all);
}

/* The simulated consumer has no service manager. */
void
commands_extend_stop(const struct commands *all)
{
	(void)all;
}

void
commands_free(struct commands *all)
{
	struct command *c;

	TAILQ_FOREACH(c, &all->running, next)
		bk_timer_free(c->timer);
	free(all);
}

static void
end_command(void *arg)
{
	struct command *c = arg;

	TAILQ_REMOVE(&c->all->running, c, next);
	bk_timer_free(c->timer);
	c->all->ended(c, NULL);
}

int
command_start(struct commands *all, struct command *c,
    const struct command_input *input)
{
	struct consumer *k = all->consumer;

	*c = (struct command){.all = all,
	    .status = k->command(k, input->text, input->delivery),
	    .timer = sim_checked(bk_timer_new(all->loop, end_command, c))};
	bk_timer_set(c->timer, k->duration);
	TAILQ_INSERT_TAIL(&all->running, c, next);
	return (0);
}

int
command_exit_status(const struct command *c)
{
	return (c->status);
}

void
command_describe(const struct command *c, char *text, size_t size)
{
	(void)snprintf(text, size, "exit status %d", c->status);
}

struct topic_list *
topic_list_new(const struct options *o, const struct bk_buf *names,
    struct bk_loop *loop, void (*ready)(void *arg), void *arg)
{
	struct topic_list *l = sim_checked(calloc(1, sizeof(*l)));

	(void)names;
	(void)loop;
	(void)ready;
	(void)arg;
	l->o = o;
	return (l);
}

enum list_result
topic_list_next(struct topic_list *l, struct bk_bytes *topic)
{
	if (l->next == l->o->ntopics)
		return (LIST_END);
	*topic = bk_text_bytes(l->o->topics[l->next++]);
	return (LIST_TOPIC);
}

void
topic_list_free(struct topic_list *l)
{
	free(l);
}

struct bk_progress *
bk_progress_new(struct bk_loop *loop, const struct bk_progress_work *work)
{
	static max_align_t unused;

	(void)loop;
	(void)work;
	return ((struct bk_progress *)&unused);
}

void
bk_progress_free(struct bk_progress *p)
{
	(void)p;
}

const char *
bk_hubs_status_text(const struct bk_hubs *h, enum bk_status status)
{
	(void)h;
	return (bk_status_text(status));
}

bool
options_notify_systemd(void)
{
	return (false);
}

/* A consumer with a command and a valid list of topics calls none of the following. */

int
topic_list_exit(const struct topic_list *l)
{
	(void)l;
	abort();
}

const char *
options_first_name(const struct options *o)
{
	(void)o;
	abort();
}

int
spawn_exit_status(int error)
{
	(void)error;
	abort();
}

struct destination *
output_new(struct session *s, const struct options *options,
    struct bk_loop *loop, const struct output_owner *owner)
{
	(void)s;
	(void)options;
	(void)loop;
	(void)owner;
	abort();
}

bool
output_has_paused(const struct destination *d, struct topic *t)
{
	(void)d;
	(void)t;
	abort();
}

void
output_take_back(struct destination *d, bool recalls,
    bool (*on_message)(struct topic *t, uint64_t id))
{
	(void)d;
	(void)recalls;
	(void)on_message;
	abort();
}

int64_t
output_offset(const struct destination *d)
{
	(void)d;
	abort();
}

int64_t
output_unread_from(struct destination *d)
{
	(void)d;
	abort();
}
