/*
 * hub_steering.c - an operator lists, skips, expedites and requeues random jobs and seeks,
 * while consumers work and hubs are killed, also in the middle of a command.
 *
 * A model predicts each job from the requests and responses alone. Every delivery and
 * every list must agree with it. A kill may undo the consumers' latest reports, but no
 * command that has had its response. "hub_steering FIRST [LAST]" runs those seeds.
 *
 * suite: slow
 * limit: 300 s
 */
#include "hub-relay/sharing/sharing.h"
#include "t/lib/fixtures/hub_client_ops.h"
#include "t/lib/hub_rules.h"
#include "t/lib/stride.h"

#include <sys/param.h>

#define STEPS 400
#define IDS (3 * STEPS)
#define CONSUMERS 4 /* one for each subscription, and a second worker */
#define HOUR_MS 3600000
#define DELAY_MS 30000 /* longer than the restarts of two commands */
#define BIG 60000
#define HISTORIES 150

enum { SHARED, SINGLE, PLAIN, SUBS, EVERYONE = SUBS };
static const char *const names[SUBS] = {"shared", "single", "plain"};
static const unsigned roles[SUBS] = {BK_ROLE_WORKER, BK_ROLE_INDIVIDUAL, 0};

struct expected {
	enum { OPEN, ACKNOWLEDGED, SKIPPED, FOREIGN } fate;
	uint32_t tries;
	uint8_t status;
	bool is_delayed;
};

struct consumer {
	struct client *c;
	uint32_t id;
	int sub;
	enum { ABSENT, RECEIVED, POSTPONED } has[IDS + 1];
};

struct run {
	struct sim_cluster *c;
	struct rig hub;
	struct client *admin;
	struct rig_frame *response; /* to the operator's latest request */
	struct consumer consumers[CONSUMERS];
	uint32_t serial;
	uint64_t last;
	bool retains; /* the topic keeps all messages, so seeks may go back */
	/* A kill or a backward seek may have added foreign ids to the lag. */
	bool has_inexact_lag;
	struct expected jobs[SUBS][IDS + 1];
};

static uint64_t
chance(const struct run *r, uint64_t n)
{
	return (sim_random(r->c->sim, n));
}

static void
require(const struct run *r, bool holds, int sub, uint64_t id, const char *what)
{
	if (!holds)
		sim_fail(r->c, "%s: job %d %s", names[sub], (int)id, what);
}

/* The consumers. */

static void
on_event(struct consumer *k, struct bk_bytes event)
{
	struct bk_id_range ids = {0};
	struct bk_cursor c;

	bk_cursor_init(&c, event.data + 1, event.len - 1);
	while (bk_id_range_next(&c, &ids))
		for (uint64_t id = ids.first; id <= ids.last; id++)
			if (k->has[id] == POSTPONED)
				k->has[id] = event.data[0] == BK_STEER_RUN_NOW ?
				    RECEIVED :
				    ABSENT;
}

static void
on_delivery(struct run *r, struct consumer *k, const struct bk_hub_response *d)
{
	uint64_t id = d->message.id;
	struct expected *e = &r->jobs[k->sub][id];

	require(r, e->fate == OPEN, k->sub, id, "is delivered, but not open");
	require(r, d->tries == e->tries, k->sub, id, "has the wrong tries");
	require(r, k->sub != SHARED || !e->is_delayed, k->sub, id, "is early");
	require(r, bk_be64_get(d->message.body.data) == id, k->sub, id,
	    "has the wrong body");
	e->is_delayed = false;
	k->has[id] = RECEIVED;
}

static void
receive_all(struct run *r)
{
	struct rig_frame *f;

	for (struct consumer *k = r->consumers; k < r->consumers + CONSUMERS;
	     k++) {
		if (k->c == NULL)
			continue;
		for (rig_read(k->c); k->c->first != NULL; free(f)) {
			f = rig_next(k->c);
			require(r, f->r.code == BK_HUB_OK, k->sub, f->r.last,
			    "causes an error or a report of a loss");
			if (f->r.has_message)
				on_delivery(r, k, &f->r);
			else if (f->r.txn_id == 0 && f->r.jobs.len > 0)
				on_event(k, f->r.jobs);
		}
	}
}

static void
hang_up(struct consumer *k)
{
	if (k->c != NULL)
		rig_close(k->c);
	k->c = NULL;
}

static void
join(struct run *r, int i)
{
	struct consumer *k = &r->consumers[i];
	struct bk_hub_request q =
	    make_request(BK_HUB_REQ_SUBSCRIBE, "t", names[i % SUBS]);

	*k = (struct consumer){.c = rig_connect(&r->hub),
	    .id = ++r->serial,
	    .sub = i % SUBS};
	q.producer = k->id;
	q.sub_flags = BK_SUB_EXTENDED;
	q.role = roles[k->sub];
	q.force = q.prefs.has_window = true;
	q.prefs.window = 1 + (uint32_t)chance(r, 5);
	if (k->sub == SHARED)
		worker_set_credit(k->c, q.prefs.window);
	(void)rig_send(k->c, q);
}

static void
conclude(struct run *r, struct consumer *k, uint64_t id, bool fails)
{
	struct bk_hub_request q =
	    make_request(BK_HUB_REQ_OUTCOMES, "t", names[k->sub]);
	struct expected *e = &r->jobs[k->sub][id];
	struct bk_hub_outcome o = {.id = id, .delay_ms = HOUR_MS};
	struct bk_buf list = {0};

	k->has[id] = fails && k->sub == SINGLE ? POSTPONED : ABSENT;
	if (fails) {
		o.kind = k->sub == SINGLE && chance(r, 2) == 0 ?
		    BK_OUTCOME_TRIED :
		    BK_OUTCOME_FAILED;
		o.tries = ++e->tries;
		o.status = e->status = (uint8_t)(1 + chance(r, 255));
		e->is_delayed = true;
	} else if (e->fate == OPEN) {
		e->fate = ACKNOWLEDGED;
	}
	if (k->sub == PLAIN) {
		send_consume(k->c, "t", names[PLAIN], id);
		return;
	}
	if (bk_hub_outcome_put(&list, &o) == -1)
		abort();
	q.producer = k->id;
	q.outcomes = bk_buf_content(&list);
	(void)rig_send(k->c, q);
	bk_buf_fini(&list);
}

static void
work(struct run *r, struct consumer *k, bool may_fail)
{
	for (uint64_t id = 1; id <= r->last; id++)
		if (k->has[id] == RECEIVED &&
		    (k->sub == PLAIN || chance(r, 2) == 0))
			conclude(r, k, id,
			    may_fail && k->sub != PLAIN && chance(r, 3) == 0);
}

/* The operator's requests. */

static const struct bk_hub_response *
await_response(struct run *r)
{
	free(r->response);
	r->response = sim_checked(rig_next(r->admin));
	if (r->response->r.code != BK_HUB_OK)
		sim_fail(r->c, "a request fails with %d", r->response->r.code);
	return (&r->response->r);
}

static struct bk_hub_jobs_result
await_result(struct run *r)
{
	struct bk_hub_jobs_result result;

	if (!bk_hub_jobs_result_decode(await_response(r)->result, &result))
		abort();
	return (result);
}

/* Send a query for all ids within q.within. */
static void
send_query(const struct run *r, enum bk_hub_type type, int sub,
    struct bk_hub_jobs_query q)
{
	struct bk_buf ids = {0}, encoded = {0};

	if (bk_id_range_put(&ids, (struct bk_id_range){1, BK_ID_SET_MAX}) == -1)
		abort();
	q.subscriber = rig_text(names[sub]);
	q.ids = bk_buf_content(&ids);
	if (bk_hub_jobs_query_put(&q, &encoded) == -1)
		abort();
	(void)rig_send(r->admin,
	    (struct bk_hub_request){.type = type,
		.topic = rig_text("t"),
		.relay = bk_buf_content(&encoded)});
	bk_buf_fini(&ids);
	bk_buf_fini(&encoded);
}

/* Create or query a subscription, and move it to the message `to` unless that is 0. */
static const struct bk_hub_response *
locate(struct run *r, int sub, uint64_t to, unsigned flags)
{
	struct bk_hub_request q =
	    make_request(BK_HUB_REQ_SUBSCRIBE, "t", names[sub]);

	q.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET | flags;
	q.seek = to != 0 ? BK_SEEK_ID : BK_SEEK_NONE;
	q.seek_to = to;
	(void)rig_send(r->admin, q);
	return (await_response(r));
}

/* The checker. */

static uint64_t
count_fate(const struct run *r, int sub, unsigned fate)
{
	uint64_t n = 0;

	for (uint64_t id = 1; id <= r->last; id++)
		n += r->jobs[sub][id].fate == fate;
	return (n);
}

/* After a kill, the model adopts the reports that the log has kept. */
static void
check_job(struct run *r, int sub, const struct bk_hub_job *j, bool was_killed)
{
	struct expected *e = &r->jobs[sub][j->id];
	bool is_delayed =
	    j->state == BK_JOB_RETRY && j->due_ms - j->time_ms >= HOUR_MS / 2;

	if (was_killed && e->fate <= ACKNOWLEDGED && j->tries <= e->tries)
		*e = (struct expected){.tries = j->tries,
		    .is_delayed = is_delayed && e->is_delayed};
	require(r, e->fate == OPEN, sub, j->id, "is listed, but not open");
	require(r, j->tries == e->tries && j->status == e->status, sub, j->id,
	    "is listed with the wrong tries or status");
	if (sub == SHARED ||
	    (sub == SINGLE && r->consumers[SINGLE].c != NULL &&
		r->consumers[SINGLE].has[j->id] != ABSENT))
		require(r, is_delayed == e->is_delayed, sub, j->id,
		    "is listed with the wrong next try");
}

static void
check_list(struct run *r, int sub, bool was_killed)
{
	struct bk_hub_jobs_query q = {.within = {1, IDS},
	    .with_messages = chance(r, 2) == 0};
	const struct bk_hub_response *at;
	uint64_t listed = 0, lag;
	struct bk_hub_job j;
	struct bk_cursor c;

	do {
		struct bk_hub_jobs_result page;

		send_query(r, BK_HUB_REQ_JOBS, sub, q);
		page = await_result(r);
		bk_cursor_init(&c, page.items.data, page.items.len);
		for (; bk_hub_job_next(&c, &j); q.within.first = j.id + 1) {
			require(r, j.id >= q.within.first, sub, j.id,
			    "is listed twice");
			check_job(r, sub, &j, was_killed);
			listed++;
		}
		q.within.first = page.next;
	} while (q.within.first != 0);
	if (listed != count_fate(r, sub, OPEN))
		sim_fail(r->c, "%s: the list lacks a job", names[sub]);
	at = locate(r, sub, 0, 0);
	lag = at->last - at->consumed - at->finished;
	if (lag < listed ||
	    lag >
		listed + (r->has_inexact_lag ? count_fate(r, sub, FOREIGN) : 0))
		sim_fail(r->c, "%s: the lag is %d with %d jobs", names[sub],
		    (int)lag, (int)listed);
}

/* The steps of a history. */

static void
open_hub(struct run *r)
{
	char id[16];

	(void)snprintf(id, sizeof(id), "%x", ++r->serial);
	memset(&r->hub, 0, sizeof(r->hub));
	r->hub.hub.ledger_size = 256 << 10;
	if (rig_open(&r->hub, r->c, id) != BK_OK)
		abort();
	r->admin = rig_connect(&r->hub);
}

static void
kill_hub(struct run *r, bool is_orderly)
{
	for (int i = 0; i < CONSUMERS; i++)
		hang_up(&r->consumers[i]);
	rig_close(r->admin);
	if (is_orderly)
		(void)rig_release(&r->hub);
	rig_kill(&r->hub);
	r->has_inexact_lag |= !is_orderly;
}

/* Run a command. The hub may be killed before or after its response, and the operator
 * then repeats it if necessary. */
static uint64_t
command(struct run *r, enum bk_hub_type type, int sub,
    struct bk_hub_jobs_query q)
{
	uint64_t what = chance(r, 50), last;

	if (what == 0) {
		send_query(r, type, sub, q);
		rig_advance(&r->hub, (int64_t)chance(r, 3 * BK_MS));
		kill_hub(r, false);
		open_hub(r);
	}
	send_query(r, type, sub, q);
	last = await_result(r).last;
	if (what == 1 || what == 2) {
		kill_hub(r, what == 2);
		open_hub(r);
	}
	for (int i = 0; what <= 2 && i < SUBS; i++)
		check_list(r, i, true);
	return (last);
}

static void
add_message(struct run *r, int recipient)
{
	static uint8_t bytes[BIG];
	const struct bk_bytes body = {bytes, chance(r, 25) == 0 ? BIG : 8};

	bk_be64_put(bytes, ++r->last);
	if (recipient == EVERYONE) {
		(void)rig_send(r->admin,
		    (struct bk_hub_request){.type = BK_HUB_REQ_PUBLISH,
			.topic = rig_text("t"),
			.message.body = body});
		return;
	}
	for (int i = 0; i < SUBS; i++)
		r->jobs[i][r->last].fate = i == recipient ? OPEN : FOREIGN;
	require(r,
	    command(r, BK_HUB_REQ_REQUEUE, recipient,
		(struct bk_hub_jobs_query){.body = body, .key = r->last}) ==
		r->last,
	    recipient, r->last, "is requeued twice");
}

static void
publish(struct run *r, uint64_t n)
{
	for (uint64_t i = 0; i < n; i++)
		add_message(r, EVERYONE);
	for (uint64_t i = 0; i < n; i++)
		(void)await_response(r);
}

static void
steer(struct run *r, int sub, enum bk_hub_steer action, struct bk_id_range ids)
{
	for (uint64_t id = ids.first; id <= MIN(ids.last, r->last); id++) {
		struct expected *e = &r->jobs[sub][id];

		e->is_delayed = false;
		if (action == BK_STEER_SKIP && e->fate != FOREIGN)
			e->fate = SKIPPED;
	}
	(void)command(r, BK_HUB_REQ_STEER, sub,
	    (struct bk_hub_jobs_query){.within = ids, .action = action});
}

/* While a message is delayed, a requeued job overtakes it, and skipping its future id has
 * no effect. Either command may restart the hub. */
static void
publish_delayed(struct run *r, int sub)
{
	uint64_t id = r->last + 1 + chance(r, 2);
	int64_t due = sim_now(r->c->sim) + DELAY_MS * BK_MS;
	uint8_t body[8];

	bk_be64_put(body, id);
	(void)rig_send(r->admin,
	    (struct bk_hub_request){.type = BK_HUB_REQ_PUBLISH,
		.topic = rig_text("t"),
		.due = {BK_DUE_AFTER, DELAY_MS},
		.message.body = {body, sizeof(body)}});
	(void)await_response(r);
	if (r->last + 1 < id)
		add_message(r, sub);
	receive_all(r);
	steer(r, sub, chance(r, 2) == 0 ? BK_STEER_SKIP : BK_STEER_RUN_NOW,
	    (struct bk_id_range){id - chance(r, MIN(id, 3)), id});
	rig_advance(&r->hub, due - BK_SECOND - sim_now(r->c->sim));
	require(r, locate(r, sub, 0, 0)->last == id - 1, sub, id,
	    "is published early");
	rig_advance(&r->hub, 2 * BK_SECOND);
	require(r, locate(r, sub, 0, 0)->last == id, sub, id,
	    "is not published once and on time");
	r->last = id;
}

static void
seek(struct run *r, int sub)
{
	bool may_rewind = r->retains && chance(r, 2) == 0;
	uint64_t first, to;

	for (int i = sub; i < CONSUMERS; i += SUBS)
		hang_up(&r->consumers[i]);
	rig_advance(&r->hub, 2 * BK_SECOND);
	first = locate(r, sub, 0, 0)->consumed + 1;
	to = first + chance(r, 5);
	to = to > 2 ? to - 2 : 1;
	(void)locate(r, sub, to,
	    to < first && !may_rewind ? BK_SUB_FORWARD : 0);
	r->has_inexact_lag |= may_rewind;
	for (uint64_t id = 1; id <= r->last; id++) {
		struct expected *e = &r->jobs[sub][id];

		e->is_delayed = false;
		if (e->fate != FOREIGN && id < to)
			e->fate = SKIPPED;
		else if (e->fate != FOREIGN && e->fate != OPEN && to < first &&
		    may_rewind)
			*e = (struct expected){.fate = OPEN};
	}
	check_list(r, sub, false);
}

static void
act(struct run *r)
{
	int i = (int)chance(r, CONSUMERS), sub = i % SUBS;
	struct consumer *k = &r->consumers[i];
	uint64_t what = chance(r, 100),
		 from = r->last + 1 - chance(r, MIN(r->last + 1, 25));

	if (what < 1)
		publish_delayed(r, sub);
	else if (what < 14)
		publish(r, 1 + chance(r, 3));
	else if (what < 19)
		add_message(r, sub);
	else if (what < 27)
		steer(r, sub, BK_STEER_SKIP,
		    (struct bk_id_range){from, from + chance(r, 3)});
	else if (what < 33)
		steer(r, sub, BK_STEER_RUN_NOW,
		    (struct bk_id_range){1 + chance(r, from), from});
	else if (what < 35)
		seek(r, sub);
	else if (what < 39)
		check_list(r, sub, false);
	else if (what < 40)
		shard_reclaim(r->hub.shard);
	else if (what < 43)
		hang_up(k);
	else if (what < 55)
		rig_advance(&r->hub, (int64_t)chance(r, 400) * BK_MS);
	else if (k->c == NULL)
		join(r, i);
	else
		work(r, k, true);
	receive_all(r);
	rig_check_rules(&r->hub);
}

/* Every delay lasts an hour, so only the operator lets the consumers finish in time. */
static void
finish(struct run *r, int sub)
{
	steer(r, sub, BK_STEER_RUN_NOW, (struct bk_id_range){1, IDS});
	for (int n = 0; n < 3000 && count_fate(r, sub, OPEN) > 0; n++) {
		rig_advance(&r->hub, 50 * BK_MS);
		receive_all(r);
		for (int i = sub; i < CONSUMERS; i += SUBS)
			if (r->consumers[i].c == NULL)
				join(r, i);
			else
				work(r, &r->consumers[i], false);
	}
	if (count_fate(r, sub, OPEN) > 0)
		sim_fail(r->c, "%s: a job is never delivered", names[sub]);
	check_list(r, sub, false);
}

static bool
run_history(uint64_t seed)
{
	struct run *r = sim_checked(calloc(1, sizeof(*r)));
	bool good;

	r->c = sim_cluster_new(seed, 3);
	open_hub(r);
	for (int sub = 0; sub < SUBS; sub++)
		(void)locate(r, sub, 0, 0);
	if ((r->retains = seed % 2 != 0)) {
		(void)rig_send(r->admin,
		    (struct bk_hub_request){.type = BK_HUB_REQ_SET_RETENTION,
			.topic = rig_text("t"),
			.keep.count = IDS});
		(void)await_response(r);
	}
	for (int i = 0; i < STEPS && r->c->fault[0] == '\0'; i++)
		act(r);
	for (int sub = 0; sub < SUBS && r->c->fault[0] == '\0'; sub++)
		finish(r, sub);
	good = r->c->fault[0] == '\0';
	ok(good, "seed %d%s%s", (int)seed, good ? "" : ": ", r->c->fault);
	kill_hub(r, false);
	rig_finish(r->c);
	free(r->response);
	free(r);
	return (good);
}

int
main(int argc, char **argv)
{
	uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
	uint64_t last = argc > 1 ? strtoull(argv[argc - 1], NULL, 10) :
				   HISTORIES / test_stride();

	tap_case("deliveries and lists follow the operator's commands");
	while (seed <= last && run_history(seed))
		seed++;
	return (tap_done());
}
