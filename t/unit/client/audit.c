/*
 * audit.c - lost bookies are found, ledgers marked and mended by themselves in
 * a simulated cluster: the grace, who comes back, several at once, the switch,
 * holes that the weekly check finds, retiring bookies.
 */
#include "bk-ledger/repair/auditor.h"
#include "bk-ledger/repair/repair_worker.h"
#include "meta/bookie/order.h"
#include "meta/underrep/under.h"
#include "t/lib/tap.h"
#include "t/sim/sim_actor.h"

#include <stdlib.h>

#define MINUTE (60 * BK_SECOND)
#define LEDGERS 5

static struct sim *the_sim;

static int64_t
wall(void)
{
	return (INT64_C(1700000000000) + sim_now(the_sim) / BK_MS);
}

/* A process with an auditor and a worker. */
struct service {
	struct sim_process *process;
	struct auditor *auditor;
	struct repair_worker *worker;
	bool elected;
	size_t bookies_down;
	int audits, checks, fragment_repaired, failed;
	size_t marked;
	bool off;
};

struct world {
	struct sim_cluster *c;
	struct sim_writer a[LEDGERS];
	struct service one, two;
	bool done;
	enum bk_status status;
};

static void
elected(void *arg, bool auditor)
{
	struct service *s = arg;

	s->elected = auditor;
}

static void
bookies_down(void *arg, size_t bookies)
{
	struct service *s = arg;

	s->bookies_down = bookies;
}

static void
audited(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	struct service *s = arg;

	(void)ledgers;
	if (status == BK_OK)
		s->audits++;
	s->marked += marked;
	if (marked > 0)
		repair_worker_wake(s->worker);
}

static void
checked(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	struct service *s = arg;

	(void)ledgers;
	(void)marked;
	if (status == BK_OK)
		s->checks++;
}

static void
unreadable(void *arg, int64_t ledger_id)
{
	(void)arg;
	(void)ledger_id;
}

static const struct auditor_events auditor_events = {
    .elected = elected,
    .bookies_down = bookies_down,
    .audited = audited,
    .checked = checked,
    .unreadable = unreadable,
};

static void
job_done(void *arg, int64_t ledger_id, enum bk_status status,
    const struct bk_replicate_result *result)
{
	struct service *s = arg;

	(void)ledger_id;
	(void)result;
	s->failed += status != BK_OK && status != BK_EHELD;
}

static void
fragment_repaired(void *arg, int64_t ledger_id, int64_t first, int64_t last,
    const char *from, const char *to)
{
	struct service *s = arg;

	(void)ledger_id;
	(void)first;
	(void)last;
	(void)from;
	(void)to;
	s->fragment_repaired++;
}

static void
switched(void *arg, bool off)
{
	struct service *s = arg;

	s->off = off;
}

static void
failed(void *arg, enum bk_status status)
{
	(void)arg;
	(void)status;
}

static const struct repair_worker_events worker_events = {
    .done = job_done,
    .fragment_repaired = fragment_repaired,
    .switched = switched,
    .failed = failed,
};

static void
done(void *arg, enum bk_status status)
{
	struct world *w = arg;

	w->done = true;
	w->status = status;
}

static enum bk_status
wait_done(struct world *w)
{
	(void)sim_cluster_run(w->c, &w->done, MINUTE);
	w->done = false;
	return (w->status);
}

static void
serve(struct world *w, struct service *s)
{
	static const struct auditor_options options = {
	    .who = "test",
	    .delay = 20 * BK_SECOND,
	    .audit_interval = 86400 * BK_SECOND,
	    .check_interval = 7 * 86400 * BK_SECOND,
	    .wall = wall,
	};
	struct repair_worker_options work = {
	    .replicate = {.grace = 5 * BK_SECOND, .who = "test"},
	    .jobs = 2,
	    .interval = 5 * BK_SECOND,
	    .wall = wall,
	};

	*s = (struct service){.process = sim_process_new(w->c, 3)};
	bk_under_open(&s->process->tree, done, w);
	(void)wait_done(w);
	s->auditor = sim_need(
	    auditor_new(&s->process->client, &options, &auditor_events, s));
	s->worker = sim_need(
	    repair_worker_new(&s->process->client, &work, &worker_events, s));
}

static void
leave(struct service *s)
{
	repair_worker_free(s->worker);
	auditor_free(s->auditor);
	s->worker = NULL;
	s->auditor = NULL;
}

/* The simulated cluster tells writers only. */
static void
tell(struct world *w)
{
	if (w->one.auditor != NULL)
		auditor_bookies_changed(w->one.auditor);
	if (w->two.auditor != NULL)
		auditor_bookies_changed(w->two.auditor);
}

static void
begin(struct world *w, int nbookies)
{
	int i;

	memset(w, 0, sizeof(*w));
	w->c = sim_cluster_new(11, nbookies);
	the_sim = w->c->sim;
	for (i = 0; i < LEDGERS; i++) {
		w->a[i] = (struct sim_writer){
		    .process = sim_process_new(w->c, 3),
		    .params = {.ledger_id = -1,
			.ensemble_size = 3,
			.write_quorum = 3,
			.ack_quorum = 2,
			.digest = BK_DIGEST_CRC32C},
		    .key = (uint64_t)i,
		    .size_max = 100,
		    .entries = 200,
		    .close = true,
		};
		sim_writer_start(&w->a[i]);
	}
	sim_cluster_pass(w->c, 5 * BK_SECOND);
	serve(w, &w->one);
}

static void
end(struct world *w, const char *what)
{
	int i;

	leave(&w->one);
	leave(&w->two);
	sim_cluster_pass(w->c, BK_SECOND);
	is_str(w->c->fault, "", "%s: nothing to blame", what);
	for (i = 0; i < LEDGERS; i++)
		sim_writer_stop(&w->a[i]);
	sim_cluster_free(w->c);
}

/* Ledgers that name the bookie. */
static int
naming(const struct world *w, int bookie)
{
	struct bk_ledger_meta m;
	int32_t version;
	int i, n = 0;

	for (i = 0; i < LEDGERS; i++) {
		if (!sim_cluster_record(w->c, w->a[i].ledger_id, &m, &version))
			continue;
		n += bk_ledger_meta_names(&m,
		    sim_bookie_id(w->c->bookies[bookie]));
		bk_ledger_meta_fini(&m);
	}
	return (n);
}

static int
marks(const struct world *w)
{
	struct bk_node_stat stat;
	struct bk_bytes data;
	char path[200];
	int i, n = 0;

	for (i = 0; i < LEDGERS; i++) {
		(void)snprintf(path, sizeof(path),
		    "/ledgers/underreplication/ledgers/0000/0000/0000/%04x/"
		    "urL%010d",
		    (unsigned)w->a[i].ledger_id, (int)w->a[i].ledger_id);
		n += mem_get(w->c->store, path, &data, &stat);
	}
	return (n);
}

/* The bookie that most ledgers name. */
static int
busiest(const struct world *w)
{
	int i, best = 0;

	for (i = 1; i < w->c->nbookies; i++)
		if (naming(w, i) > naming(w, best))
			best = i;
	return (best);
}

static void
a_lost_bookie(void)
{
	struct world w;
	int dead;

	begin(&w, 5);
	sim_cluster_pass(w.c, MINUTE);
	ok(w.one.elected, "somebody is the auditor");
	is_int(w.one.audits, 1, "who looks the cluster over");
	is_int(w.one.checks, 1, "and checks it for the first time");
	is_int(marks(&w), 0, "and finds nothing");
	dead = busiest(&w);
	ok(naming(&w, dead) > 0, "a bookie is in use");
	sim_cluster_kill(w.c, dead, false, true);
	sim_cluster_pass(w.c, BK_SECOND);
	tell(&w);
	sim_cluster_pass(w.c, 15 * BK_SECOND);
	is_int((int64_t)w.one.bookies_down, 1, "it is missed");
	is_int(w.one.audits, 1, "and waited for");
	sim_cluster_pass(w.c, MINUTE);
	is_int(w.one.audits, 2, "then looked for");
	is_int(naming(&w, dead), 0, "and all is mended");
	is_int(marks(&w), 0, "no mark is left");
	is_int(w.one.failed, 0, "nothing failed");
	end(&w, "a lost bookie");
}

static void
who_comes_back(void)
{
	struct world w;
	int dead;

	begin(&w, 5);
	sim_cluster_pass(w.c, MINUTE);
	dead = busiest(&w);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_pass(w.c, BK_SECOND);
	tell(&w);
	sim_cluster_pass(w.c, 10 * BK_SECOND);
	sim_cluster_start(w.c, dead);
	sim_cluster_pass(w.c, BK_SECOND);
	tell(&w);
	sim_cluster_pass(w.c, 5 * MINUTE);
	is_int(w.one.audits, 1, "who comes back in time is not looked for");
	is_int(w.one.fragment_repaired, 0, "and nothing is copied");
	end(&w, "who comes back");
}

static void
several_services(void)
{
	struct world w;
	int dead;

	begin(&w, 6);
	serve(&w, &w.two);
	sim_cluster_pass(w.c, MINUTE);
	ok(w.one.elected && !w.two.elected, "one of two is the auditor");
	leave(&w.one);
	sim_cluster_pass(w.c, 2 * BK_SECOND);
	ok(w.two.elected, "the other one when that leaves");
	serve(&w, &w.one);
	sim_cluster_pass(w.c, MINUTE);
	dead = busiest(&w);
	sim_cluster_kill(w.c, dead, false, true);
	sim_cluster_pass(w.c, BK_SECOND);
	tell(&w);
	sim_cluster_pass(w.c, 2 * MINUTE);
	is_int(naming(&w, dead), 0, "both mend what is lost");
	is_int(marks(&w), 0, "no mark is left");
	end(&w, "several services");
}

static void
the_switch(void)
{
	struct world w;
	int dead;

	begin(&w, 5);
	sim_cluster_pass(w.c, MINUTE);
	bk_under_set_switch(&w.one.process->tree, wall() + 600000, done, &w);
	is_int(wait_done(&w), BK_OK, "repair is off for ten minutes");
	dead = busiest(&w);
	sim_cluster_kill(w.c, dead, false, true);
	sim_cluster_pass(w.c, BK_SECOND);
	tell(&w);
	sim_cluster_pass(w.c, 9 * MINUTE);
	ok(w.one.off && naming(&w, dead) > 0, "nothing is done");
	sim_cluster_pass(w.c, 3 * MINUTE);
	ok(!w.one.off, "then it is on again");
	is_int(naming(&w, dead), 0, "and all is mended");
	end(&w, "the switch");
}

/* A request, as Java's shell makes it: the delay is written again. */
static void
on_request(void)
{
	struct world w;

	begin(&w, 5);
	sim_cluster_pass(w.c, MINUTE);
	bk_under_set_delay(&w.one.process->tree, 40, done, &w);
	is_int(wait_done(&w), BK_OK, "the delay is set");
	sim_cluster_pass(w.c, 10 * BK_SECOND);
	is_int(w.one.audits, 1, "which is no request");
	bk_under_set_delay(&w.one.process->tree, 40, done, &w);
	is_int(wait_done(&w), BK_OK, "it is written again");
	sim_cluster_pass(w.c, 10 * BK_SECOND);
	is_int(w.one.audits, 2, "which is one");
	end(&w, "on request");
}

static void
the_weekly_check(void)
{
	struct world w;
	struct bk_ledger_meta m;
	int32_t version;
	int which;

	begin(&w, 5);
	sim_cluster_pass(w.c, MINUTE);
	(void)sim_cluster_record(w.c, w.a[0].ledger_id, &m, &version);
	which = sim_cluster_find(w.c, m.segments[0].bookies[1]);
	bk_ledger_meta_fini(&m);
	(void)sim_bookie_drop(w.c->bookies[which], w.a[0].ledger_id, 50);
	sim_cluster_pass(w.c, 7 * 86400 * BK_SECOND);
	ok(w.one.checks == 2 && w.one.audits >= 7,
	    "after a week all is checked again: %d, %d", w.one.checks,
	    w.one.audits);
	is_int(w.one.fragment_repaired, 1, "and a hole is filled");
	end(&w, "the weekly check");
}

static void
retiring(void)
{
	struct world w;
	int which;

	begin(&w, 5);
	sim_cluster_pass(w.c, MINUTE);
	which = busiest(&w);
	sim_bookie_mood(w.c->bookies[which])->readonly = true;
	bk_standing_set(&w.one.process->tree,
	    sim_bookie_id(w.c->bookies[which]), BK_STANDING_RETIRE, true, done,
	    &w);
	is_int(wait_done(&w), BK_OK, "a bookie is to be retired");
	bk_under_set_delay(&w.one.process->tree, 0, done, &w);
	is_int(wait_done(&w), BK_OK, "and an audit asked for");
	bk_under_set_delay(&w.one.process->tree, 0, done, &w);
	is_int(wait_done(&w), BK_OK, "now");
	sim_cluster_pass(w.c, MINUTE);
	is_int(naming(&w, which), 0, "nothing names it any more");
	ok(sim_bookie_running(w.c->bookies[which]), "it still runs");
	end(&w, "retiring");
}

int
main(void)
{
	a_lost_bookie();
	who_comes_back();
	several_services();
	the_switch();
	on_request();
	the_weekly_check();
	retiring();
	return (tap_done());
}
