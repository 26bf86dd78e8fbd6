/* retry_run.c - plays one situation of t/sim/retry/retry.h in a region without faults. */
#include "base/log/log.h"
#include "config/opt/common.h"
#include "t/sim/hubs/world.h"
#include "t/sim/image.h"
#include "t/sim/retry/consumer.h"
#include "t/sim/retry/retry.h"

#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define ARRIVAL_INTERVAL (50 * BK_MS)
#define PERIOD (10 * BK_SECOND)
#define LATENCY (BK_MS / 100)
#define START (20 * BK_SECOND)

static const char *const topics[] = {"jobs", "more"};

struct run {
	struct world world;
	const struct situation *s;
	struct tally *tally;
	struct consumer consumers[USERS];
	int64_t began; /* When the consumers start. */
	int64_t *
	    tries; /* For each job: its tries so far, or -1 once it has ended. */
	int latest;     /* The highest job that has been tried. */
	int64_t period; /* The current period of the quota. */
	int calls;      /* The calls in that period. */
};

static bool
succeeds(struct run *r, int job, int64_t number, int64_t now)
{
	const struct situation *s = r->s;

	r->calls = now / PERIOD == r->period ? r->calls + 1 : 1;
	r->period = now / PERIOD;
	return (now >= s->outage * BK_SECOND && job >= s->bad &&
	    (s->bad_every == 0 || job % s->bad_every != 0) &&
	    (!s->fail_once || number > 1) &&
	    (s->quota == 0 || r->calls <= s->quota));
}

static bool
is_broken(const struct run *r, const struct consumer *c)
{
	return (r->s->workers == SECOND_IS_BROKEN && c != r->consumers);
}

static int
command(struct consumer *c, struct bk_bytes body, int64_t number)
{
	struct run *r = c->arg;
	int64_t now = sim_now(r->world.sim) - r->began;
	int job = (int)bk_be32_get(body.data);

	if (++r->tries[job] != number)
		life_fail(r->world.life,
		    "job %d has an unexpected try %" PRId64, job, number);
	r->tally->overtaken += job < r->latest;
	r->latest = MAX(r->latest, job);
	if (!is_broken(r, c) && succeeds(r, job, number, now)) {
		r->tries[job] = -1;
		r->tally->done++;
		r->tally->last_done = (double)now / 1e9;
		return (0);
	}
	r->tally->failed++;
	if (number == r->s->max_tries) {
		r->tries[job] = -1;
		r->tally->dead++;
	}
	return (r->s->status != 0 ? r->s->status : 1);
}

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	(void)arg;
	(void)tag;
	(void)id;
	if (status != BK_OK)
		errx(1, "publish: %s", bk_status_text(status));
}

/* The publisher polls instead. */
static void
on_writable(void *arg)
{
	(void)arg;
}

/* Return false if the process has been killed. */
static bool
sleep_until(const struct program *p, int64_t time)
{
	int64_t left = time - sim_now(p->machine->life->sim);

	return ((left <= 0 || bk_sleep(bk_loop_env(p->loop), left) == BK_OK) &&
	    !p->node->dead);
}

static void
publish_jobs(struct program *p)
{
	static const struct bk_hub_events events = {.published = on_published,
	    .writable = on_writable};
	const struct run *r = p->arg;
	const struct situation *s = r->s;
	const char *address = r->world.sites->hubs->address;
	const struct bk_hub_config config = {.addresses = &address,
	    .naddresses = 1};
	struct bk_hub *h =
	    sim_checked(bk_hub_new(p->loop, &config, &events, NULL));
	size_t size = MAX(s->size, sizeof(uint32_t));
	uint8_t *body = sim_checked(calloc(1, size));

	for (size_t i = 0; i < sizeof(topics) / sizeof(*topics); i++)
		if (bk_hub_retain(h, bk_text_bytes(topics[i]),
			bk_text_bytes("s"), NULL, NULL) == -1)
			err(1, "bk_hub_retain");
	for (int job = 0; job < s->backlog + s->arrivals; job++) {
		int arrival = job - s->backlog;

		if (!sleep_until(p,
			r->began +
			    (arrival < 0 ? -3 * BK_SECOND :
					   s->arrive_from * BK_SECOND +
					arrival * ARRIVAL_INTERVAL)))
			break;
		bk_be32_put(body, (uint32_t)job);
		while (bk_hub_publish(h,
			   bk_text_bytes(topics[s->two_topics && arrival >= 0]),
			   (struct bk_bytes){body, size}, (struct bk_bytes){0},
			   NULL) == -1)
			if (errno != EAGAIN ||
			    !sleep_until(p, sim_now(r->world.sim) + BK_MS))
				err(1, "bk_hub_publish");
	}
	if (!p->node->dead)
		(void)sleep_until(p, r->began + DAY);
	free(body);
	bk_hub_free(h);
}

static void
add_machine(struct life *l, struct machine *m, const char *role, int i)
{
	(void)snprintf(m->name, sizeof(m->name), "%.9s%c", role, '0' + i);
	life_add_machine(l, m, false);
	m->port.host->has_socket_options = true;
	m->port.host->latency = LATENCY;
}

static void
add_consumer(struct run *r, int i, enum mode mode)
{
	static char name[] = "job", *const argv[] = {name, NULL};
	const struct situation *s = r->s;
	struct machine *m = &r->world.sites->subscribers[i].machine;
	struct consumer *c = &r->consumers[i];
	int slots = MAX(s->slots, mode == SOLE ? 2 : 1);

	c->options = (struct options){.task = TASK_READ,
	    .topics = topics,
	    .ntopics = s->two_topics ? 2 : 1,
	    .subscriber = "s",
	    .mode = BK_HUB_ATTACH,
	    .shared = mode == SHARED,
	    .in_order = mode == ORDERED,
	    .prefs = {.has_window = true,
		.window = (uint32_t)(mode == SHARED ? slots : 2 * slots)},
	    .printer.framing.how = BK_FRAME_RAW,
	    .ack = ACK_EXEC,
	    .count = -1,
	    .command = argv,
	    .jobs = slots,
	    .max_tries = s->max_tries,
	    .dead_letter = s->max_tries != 0 ? "dead" : NULL,
	    .delay_first = s->retry_delay != 0 ? s->retry_delay * BK_SECOND :
						 BK_RETRY_DELAY_FIRST,
	    .delay_max = s->retry_delay != 0 ? HOUR : BK_RETRY_DELAY_MAX,
	    .rate_count = s->rate,
	    .rate_period = PERIOD};
	c->hub_address = r->world.sites->hubs->address;
	c->duration = s->duration != 0 ? s->duration : 5 * BK_MS;
	if (is_broken(r, c))
		c->duration = BK_MS;
	c->command = command;
	c->arg = r;
	add_machine(r->world.life, m, "sub", i);
	m->port.host->latency += s->latency;
	life_add_program(m, "consumer", consumer_main, NULL)->arg = c;
}

static void
advance(struct world *w, int64_t ns)
{
	const bool never = false;

	FOREACH(p, w->life->programs, w->life->nprograms)
		program_supervise(p);
	(void)sim_run(w->sim, &never, sim_now(w->sim) + ns);
}

/* Start the bookies, the hub and the publisher, which takes the time START. */
static void
start_region(struct run *r)
{
	struct world *w = &r->world;
	struct site *s = w->sites;
	struct hub_host *h = s->hubs;
	struct life *l = w->life;

	w->nsites = w->nshards = s->nhubs = 1;
	w->ledger_size = 1 << 30;
	s->world = w;
	(void)snprintf(s->name, sizeof(s->name), "east");
	life_init_store(l);
	l->store_delay = BK_MS;
	for (l->nbookies = 0; l->nbookies < 3; l->nbookies++) {
		add_machine(l, &l->machines[l->nbookies], "bookie",
		    l->nbookies);
		life_add_bookie(&l->machines[l->nbookies]);
	}
	l->store_machine = &l->machines[l->nbookies];
	add_machine(l, l->store_machine, "store", 0);
	mem_store_clock(l->store, machine_wall_ms, l->store_machine);
	advance(w, START / 2);
	h->site = s;
	add_machine(l, &h->machine, "hub", 0);
	(void)snprintf(h->address, sizeof(h->address), "tcp://%.16s:4080",
	    h->machine.port.host->name);
	h->program = life_add_program(&h->machine, "hub", host_main, NULL);
	h->program->arg = h;
	advance(w, START / 4);
	add_machine(l, &s->publishers->machine, "pub", 0);
	life_add_program(&s->publishers->machine, "publisher", publish_jobs,
	    NULL)
	    ->arg = r;
	advance(w, START / 4);
}

static void
play(struct run *r, enum mode mode)
{
	const struct situation *s = r->s;
	int jobs = s->backlog + s->arrivals;

	r->tries = sim_checked(calloc((size_t)jobs, sizeof(*r->tries)));
	r->began = sim_now(r->world.sim) + START;
	start_region(r);
	add_consumer(r, 0, mode);
	if (s->workers != ONE_WORKER && mode == SHARED)
		add_consumer(r, 1, mode);
	for (int second = 1;
	     second <= s->until && r->tally->done + r->tally->dead < jobs;
	     second++) {
		advance(&r->world, BK_SECOND);
		/* The check takes quadratic time. */
		if (jobs < 1000)
			host_check_rules(r->world.sites->hubs);
	}
	for (int i = r->world.life->nprograms; i-- > 0;)
		program_kill(&r->world.life->programs[i]);
	free(r->tries);
}

static void
on_log(void *life, enum bk_severity severity, const char *line)
{
	const struct program *p = program_current();

	if (severity <= BK_LOG_ERROR && p != NULL && !p->node->dead)
		life_fail(life, "%s: %s", p->machine->name, line);
}

void
retry_run(const struct situation *s, enum mode mode, struct tally *t)
{
	struct run *r = sim_checked(calloc(1, sizeof(*r)));
	struct world *w = &r->world;
	struct bk_env *env;

	*t = (struct tally){0};
	r->s = s;
	r->tally = t;
	w->sim = sim_new(1);
	w->net = sim_net_new(w->sim);
	env = sim_env_new(w->net, 3);
	w->life = &w->sites->life;
	*w->life = (struct life){.sim = w->sim,
	    .net = w->net,
	    .store = mem_store_new(env),
	    .fault = t->fault};
	bk_common.cluster = LIFE_CLUSTER;
	bk_log_to(on_log, w->life);
	play(r, mode);
	FOREACH(m, w->life->machines, w->life->nbookies)
		image_free(m->disk);
	mem_store_free(w->life->store);
	bk_log_to(NULL, NULL);
	bk_common.cluster = NULL;
	sim_env_free(env);
	sim_net_free(w->net);
	sim_free(w->sim);
	free(r);
}
