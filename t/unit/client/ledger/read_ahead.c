/*
 * read_ahead.c - reads logs of many ledgers in a simulated cluster with a distant
 * network, and counts round trips and requests in simulated time.
 *
 * "read_ahead SEED" runs one random history. It must end within 60 s, with at most
 * 3 requests per entry and 6 per ledger. t/lib/run_costs.h has the other bounds.
 */
#include "client/walk/log_cursor.h"

#include "client/name/earlier.h"
#include "env/ahead.h"
#include "t/lib/run_costs.h"
#include "t/lib/tap.h"
#include "t/sim/sim_named_log.h"

#include <stdlib.h>

#define ROUND_TRIP (50 * BK_MS)
#define LEDGERS_MAX 200
#define BUDGET_MAX ((size_t)4 * 1024 * 1024)

struct log {
	struct sim_cluster *c;
	struct sim_process *writer, *reader;
	struct bk_log_cursor *cursor;
	int n;
	int64_t ids[LEDGERS_MAX];
	int entries[LEDGERS_MAX];
	size_t len[LEDGERS_MAX];
};

static void
append(struct log *l, int entries, size_t len)
{
	struct log_writer a = {.p = l->writer, .entry_len = len};

	(void)writer_open(&a, l->c, "log");
	(void)writer_add(&a, entries);
	(void)writer_close(&a);
	l->writer = a.p;
	l->ids[l->n] = a.acked_ledger;
	l->entries[l->n] = entries;
	l->len[l->n++] = len;
}

static void
open_cursor(struct log *l, int64_t delay_min, int64_t delay_max)
{
	struct sim_net_conditions *net = sim_net_conditions(l->c->net);

	net->delay_min = l->c->meta_delay_min = delay_min;
	net->delay_max = l->c->meta_delay_max = delay_max;
	l->reader = sim_process_new(l->c, 3);
	(void)bk_log_cursor_open(&l->reader->client,
	    &(struct bk_log_cursor_params){.name = "log"}, &l->cursor);
}

static void
test_round_trips(void)
{
	struct log l = {.c = sim_cluster_new(1, 3)};
	struct bk_log_item item;
	int64_t began;
	int count = 0;

	tap_case("200 small ledgers take few round trips");
	while (l.n < LEDGERS_MAX)
		append(&l, 3, 100);
	open_cursor(&l, ROUND_TRIP / 2, ROUND_TRIP / 2);
	began = sim_now(l.c->sim);
	while (bk_log_cursor_next(l.cursor, MINUTE, &item) == BK_CURSOR_ENTRY)
		count++;
	is_int(count, 3 * LEDGERS_MAX, "all entries");
	ok(sim_now(l.c->sim) - began <= 20 * ROUND_TRIP, "at most 20");
	bk_log_cursor_close(l.cursor);
	sim_cluster_free(l.c);
}

static struct bk_named_log_ledger
ledger_at(void *arg, size_t i)
{
	return ((struct bk_named_log_ledger){i, ((struct log *)arg)->ids[i]});
}

static enum bk_status
count_ledger(void *arg, struct bk_visit *v)
{
	((struct log *)arg)->entries[v->index]--;
	return (v->status);
}

static bool
count_single_ledger(void *arg, const struct bk_group *g, size_t first,
    size_t end)
{
	if (end - first > 1)
		return (false);
	((struct log *)arg)->entries[first] -= (int)g->entries;
	return (true);
}

/* A key is unusable at another position, as if an older writer had stored none. */
static struct bk_named_log_ledger
shifted_ledger_at(void *arg, size_t i)
{
	return (
	    (struct bk_named_log_ledger){i + 1, ledger_at(arg, i).ledger_id});
}

static void
check_group_walk(struct bk_group_walk w, int round_trips)
{
	struct log l = {.c = sim_cluster_new(1, 3)};
	int64_t began;
	int miscounted = 0;

	while ((size_t)l.n < w.left)
		append(&l, 1, 100);
	open_cursor(&l, ROUND_TRIP / 2, ROUND_TRIP / 2);
	w.tree = l.reader->client.tree;
	w.visit = count_ledger;
	w.accepts = count_single_ledger;
	w.arg = &l;
	began = sim_now(l.c->sim);
	is_int(bk_group_walk_run(&w), BK_OK, "the walk");
	for (int i = 0; i < l.n; i++)
		miscounted += l.entries[i] != 0;
	is_int(miscounted, 0, "each ledger counts once");
	ok(sim_now(l.c->sim) - began <= round_trips * ROUND_TRIP,
	    "%d round trips", (int)((sim_now(l.c->sim) - began) / ROUND_TRIP));
	bk_log_cursor_close(l.cursor);
	sim_cluster_free(l.c);
}

static void
test_group_walks(void)
{
	tap_case("summaries that save little do not cost a round trip each");
	check_group_walk((struct bk_group_walk){.left = LEDGERS_MAX,
			     .ledger_at = ledger_at},
	    12);
	tap_case("ledgers without summaries are read at once");
	check_group_walk((struct bk_group_walk){.left = 100,
			     .ledger_at = shifted_ledger_at},
	    2);
}

static struct bk_flow measured_flow;

static struct bk_flow
report_flow(struct bk_env *env, struct bk_peer *peer,
    enum bk_direction direction)
{
	(void)env;
	(void)peer;
	(void)direction;
	return (measured_flow);
}

/* Read a large log from bookies with this latency, and return the most prefetched bytes. */
static size_t
most_prefetched(int64_t latency)
{
	struct log l = {.c = sim_cluster_new(1, 3)};
	struct bk_log_item item;
	struct bk_env_ops ops;
	size_t most = 0;

	while (l.n < 60)
		append(&l, 100000 / LOG_ENTRY_MAX + 1, LOG_ENTRY_MAX);
	open_cursor(&l, latency / 2, latency / 2);
	measured_flow = (struct bk_flow){.budget = BUDGET_MAX,
	    .speed = 1e8,
	    .latency = latency};
	ops = *l.reader->env->ops;
	ops.flow = report_flow;
	l.reader->env->ops = &ops;
	while (bk_log_cursor_next(l.cursor, MINUTE, &item) == BK_CURSOR_ENTRY)
		if (l.reader->client.prefetched > most)
			most = l.reader->client.prefetched;
	bk_log_cursor_close(l.cursor);
	sim_cluster_free(l.c);
	return (most);
}

static void
test_prefetch_size(void)
{
	tap_case("only distant bookies justify large prefetches");
	ok(most_prefetched(4 * BK_MS) <= BUDGET_MAX / 4, "nearby");
	ok(most_prefetched(ROUND_TRIP) > BUDGET_MAX / 2, "distant");
}

/* The functions below test the queue itself. */

struct task {
	struct bk_ahead_job job;
	struct bk_env *env;
	int64_t duration;
	enum bk_status result;
	bool finished;
};

static enum bk_status
run_task(void *item)
{
	struct task *t = item;
	enum bk_status status = bk_sleep(t->env, t->duration);

	t->finished = status == BK_OK;
	return (t->finished ? t->result : status);
}

/* Take `n` jobs that last `duration`, pausing after each. Return the most jobs that
 * were in the queue at once. */
static size_t
longest_queue(struct bk_env *env, size_t n, int64_t duration, int64_t pause)
{
	static struct task tasks[BK_AHEAD_WIDTH];
	size_t longest = 0;
	struct bk_ahead a;

	bk_ahead_init(&a, env, BK_AHEAD_WIDTH, run_task);
	for (size_t i = 0; i < n; i++) {
		while (bk_ahead_has_room(&a)) {
			struct task *t = &tasks[(i + a.count) % BK_AHEAD_WIDTH];

			*t = (struct task){.env = env, .duration = duration};
			bk_ahead_start(&a, &t->job, t);
		}
		longest = a.count > longest ? a.count : longest;
		(void)bk_ahead_take(&a);
		(void)bk_sleep(env, pause);
	}
	while (bk_ahead_drop(&a) != NULL)
		continue;
	return (longest);
}

static void
test_queue(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 1);
	struct bk_env *env = sim_process_new(c, 3)->env;
	struct task tasks[] = {
	    {.env = env, .duration = 3 * BK_SECOND},
	    {.env = env, .duration = 2 * BK_SECOND, .result = BK_EACCESS},
	    {.env = env, .duration = BK_SECOND, .result = BK_EIO},
	    {.env = env, .duration = MINUTE},
	};
	const struct bk_step steps[] = {{run_task, &tasks[0]},
	    {run_task, &tasks[1]}, {run_task, &tasks[2]},
	    {run_task, &tasks[3]}};
	int64_t began;

	tap_case("the queue grows only while that saves time");
	is_int(longest_queue(env, 1, ROUND_TRIP, 0), 4, "one item");
	is_int(longest_queue(env, 500, ROUND_TRIP, 0), BK_AHEAD_WIDTH, "many");
	ok(longest_queue(env, 500, ROUND_TRIP, BK_SECOND) < 8, "a slow caller");
	is_int(longest_queue(env, 500, 3 * BK_SECOND, 0), BK_AHEAD_WIDTH,
	    "slow jobs");

	tap_case("steps that run together fail as if they ran in turn");
	began = sim_now(c->sim);
	is_int(bk_run_together(env, steps, 4), BK_EACCESS, "the first error");
	ok(tasks[0].finished && !tasks[3].finished,
	    "later steps are cancelled");
	is_int(sim_now(c->sim) - began, 3 * BK_SECOND, "the steps overlap");
	sim_cluster_free(c);
}

/* The functions below run a random history. */

struct progress {
	int ledger, entry; /* The entry that is expected next. */
	int truncated;     /* The ledgers before this one have been deleted. */
	bool has_gap; /* The cursor has reported a gap before that entry. */
};

/* Return whether the item is the next entry. Only a reported gap may skip entries,
 * and only those of deleted ledgers. */
static bool
is_next(const struct log *l, struct progress *p, const struct bk_log_item *item)
{
	while (p->has_gap && p->ledger < p->truncated &&
	    l->ids[p->ledger] != item->position.ledger_id) {
		p->ledger++;
		p->entry = 0;
	}
	p->has_gap = false;
	if (p->ledger == l->n ||
	    item->position.ledger_id != l->ids[p->ledger] ||
	    item->position.entry_id != p->entry ||
	    item->data.len != l->len[p->ledger])
		return (false);
	if (++p->entry == l->entries[p->ledger]) {
		p->ledger++;
		p->entry = 0;
	}
	return (true);
}

static void
disturb(struct log *l, struct progress *p, struct sim_process *admin)
{
	struct sim *s = l->c->sim;

	switch (sim_random(s, 3)) {
	case 0:
		sim_cluster_advance(l->c, sim_between(s, 0, 5 * BK_SECOND));
		break;
	case 1:
		if (p->truncated + 3 < l->n &&
		    bk_named_log_truncate(&admin->client, "log",
			(uint64_t)p->truncated + 3) == BK_OK)
			p->truncated += 3;
		break;
	default:
		if (l->c->registered[0])
			sim_cluster_kill(l->c, 0, false, sim_chance(s, 500));
	}
}

/* `waited` is the time that the reader has spent waiting for entries. */
static void
check_costs(const struct log *l, const struct progress *p, int64_t waited)
{
	uint64_t entries = 0, size = 0, reads = 0;

	for (int i = 0; i < l->n; i++) {
		entries += (uint64_t)l->entries[i];
		size += (uint64_t)l->entries[i] * l->len[i];
	}
	for (int i = 0; i < l->c->nbookies; i++)
		reads += sim_bookie_requests(l->c->bookies[i], BK_OP_READ);
	run_check_cost(l->c, "read requests", reads,
	    3 * (entries + 2 * (uint64_t)l->n));
	run_check_cost(l->c, "seconds of waiting",
	    (uint64_t)(waited / BK_SECOND), 60);
	run_check(l->c,
	    (struct run_costs){.bytes = run_bytes_for(entries + (uint64_t)l->n,
				   size),
		.ledgers = (uint64_t)(l->n - p->truncated),
		.nodes = RUN_NODES_MAX});
}

static bool
run_history(uint64_t seed)
{
	struct log l = {.c = sim_cluster_new(seed, 3)};
	struct sim_process *admin = sim_process_new(l.c, 3);
	struct sim *s = l.c->sim;
	enum bk_log_event event = BK_CURSOR_AGAIN;
	struct progress p = {0};
	struct bk_log_item item;
	int64_t waited = 0;
	bool good = true;

	if (seed_is_faultless(seed))
		alarms_begin();
	for (int64_t n = sim_between(s, 1, 25); n > 0; n--)
		append(&l, (int)sim_between(s, 1, sim_chance(s, 200) ? 300 : 5),
		    (size_t)sim_between(s, 1,
			sim_chance(s, 300) ? LOG_ENTRY_MAX : 100));
	open_cursor(&l, BK_MS, sim_between(s, BK_MS, 100 * BK_MS));
	while (good && event != BK_CURSOR_END) {
		waited -= sim_now(s);
		event = bk_log_cursor_next(l.cursor, MINUTE, &item);
		waited += sim_now(s);
		if (event == BK_CURSOR_TRUNCATED && p.truncated == 0)
			sim_fail(l.c, "a gap without a truncation");
		p.has_gap |= event == BK_CURSOR_TRUNCATED;
		good = l.reader->client.prefetched <= BUDGET_MAX &&
		    (event == BK_CURSOR_ENTRY ? is_next(&l, &p, &item) :
						event == BK_CURSOR_TRUNCATED ||
				event == BK_CURSOR_END);
		if (!seed_is_faultless(seed) && sim_chance(s, 20))
			disturb(&l, &p, admin);
	}
	bk_log_cursor_close(l.cursor);
	good &= p.ledger == l.n && l.reader->client.prefetched == 0;
	check_costs(&l, &p, waited);
	is_str(l.c->fault, "", "the costs and the alarms");
	sim_cluster_free(l.c);
	return (good);
}

int
main(int argc, char **argv)
{
	uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;

	tap_case("a slow reader gets every entry or a gap, despite failures");
	for (uint64_t seed = first; seed < first + (argc > 1 ? 1 : 40); seed++)
		ok(run_history(seed), "seed %llu", (unsigned long long)seed);
	if (argc == 1) {
		test_queue();
		test_round_trips();
		test_group_walks();
		test_prefetch_size();
	}
	return (tap_done());
}
