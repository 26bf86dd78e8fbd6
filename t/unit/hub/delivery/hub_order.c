/*
 * hub_order.c - the limit per topic, pauses, and the ranks of topics.
 *
 * The bookies store nothing until simulated time passes, so is_waiting() shows what a hub
 * does before its log is stored.
 */
#include "hub-relay/sharing/sharing.h"
#include "t/lib/fixtures/hub_client_ops.h"
#include "wire/hedwig/hedwig_match.h"

#include <stdio.h>
#include <string.h>

#define NO_LIMIT ((struct bk_hub_prefs){0})
#define LIMIT(n) \
	((struct bk_hub_prefs){.has_per_topic = true, .per_topic = (n)})

static struct sim_cluster *cluster;
static struct rig hub;
static struct client *admin, *a, *b;
static bool is_memory_short;

static void
open_hub(void)
{
	static int serial;
	char id[16];

	(void)snprintf(id, sizeof(id), "%x", ++serial);
	memset(&hub, 0, sizeof(hub));
	hub.loaded_elsewhere = is_memory_short ? (size_t)1 << 30 : 0;
	if (rig_open(&hub, cluster, id) != BK_OK)
		abort();
	admin = rig_connect(&hub);
	a = rig_connect(&hub);
	b = rig_connect(&hub);
}

static void
kill_hub(void)
{
	rig_close(admin);
	rig_close(a);
	rig_close(b);
	rig_kill(&hub);
}

static void
begin(const char *name)
{
	tap_case("%s", name);
	if (cluster != NULL) {
		kill_hub();
		rig_finish(cluster);
	}
	cluster = sim_cluster_new(1, 3);
	open_hub();
}

static bool
is_waiting(struct client *c)
{
	rig_read(c);
	return (c->first == NULL);
}

/* Subscribe as a worker, and return the code. `held` is a job from before, or 0. */
static int
join(struct client *c, struct bk_hub_prefs prefs, uint64_t held)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	const struct bk_hub_outcome o = {.id = held, .kind = BK_OUTCOME_HELD};
	struct bk_buf list = {0};
	int code;

	if (held != 0 && bk_hub_outcome_put(&list, &o) == 0)
		r.outcomes = bk_buf_content(&list);
	r.producer = c == a ? 1 : 2;
	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_RESUME;
	r.role = BK_ROLE_WORKER;
	r.prefs = prefs;
	worker_set_credit(c, 10);
	code = request_code(c, r);
	bk_buf_fini(&list);
	return (code);
}

static void
must_join(struct client *c, struct bk_hub_prefs prefs, uint64_t held)
{
	is_int(join(c, prefs, held), BK_HUB_OK, "a worker subscribes");
}

static void
report(struct client *c, struct bk_hub_outcome o)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_OUTCOMES, "t", "s");
	struct bk_buf list = {0};

	if (bk_hub_outcome_put(&list, &o) == -1)
		abort();
	r.producer = c == a ? 1 : 2;
	r.outcomes = bk_buf_content(&list);
	is_int(request_code(c, r), BK_HUB_OK, "the hub accepts an outcome");
	bk_buf_fini(&list);
}

static void
send_query(enum bk_hub_type type, struct bk_hub_jobs_query q)
{
	struct bk_hub_request r = {.type = type, .topic = rig_text("t")};
	struct bk_buf query = {0};

	q.subscriber = rig_text("s");
	q.within = (struct bk_id_range){1, 100};
	if (bk_hub_jobs_query_put(&q, &query) == -1)
		abort();
	r.relay = bk_buf_content(&query);
	(void)rig_send(admin, r);
	bk_buf_fini(&query);
}

static int
pause_for(int64_t ms)
{
	send_query(BK_HUB_REQ_PAUSE,
	    (struct bk_hub_jobs_query){.pause_ms = ms});
	return (next_code(admin));
}

static int
match(const char *glob, unsigned flags, struct bk_hub_prefs prefs)
{
	const struct bk_hub_match_request m = {.id = 1,
	    .flags = flags,
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .subscriber = rig_text("s"),
	    .prefs = prefs};
	struct bk_buf query = {0};
	int code;

	if (bk_hub_match_request_put(&m, &query) == -1)
		abort();
	code = request_code(admin,
	    (struct bk_hub_request){.type = BK_HUB_REQ_MATCH,
		.topic = rig_text(glob),
		.match = bk_buf_content(&query)});
	bk_buf_fini(&query);
	return (code);
}

/* Return the id of the next delivery, or 0. Events are passed over. */
static uint64_t
next_job(struct client *c)
{
	uint64_t id;

	while ((id = next_id(c)) == UINT64_MAX)
		continue;
	return (id);
}

static void
test_places(void)
{
	begin("only the oldest jobs have a place, until their ends are stored");
	must_join(a, LIMIT(2), 0);
	publish_many(admin, "t", 5);
	is_int(count_from(a, 1), 2, "a worker gets only the two oldest jobs");
	report(a,
	    (struct bk_hub_outcome){.id = 1,
		.kind = BK_OUTCOME_FAILED,
		.tries = 1,
		.delay_ms = 3600000});
	is_int(count_from(a, 3), 0, "a retry keeps its place");
	publish_many(admin, "t",
	    1); /* A new job makes the hub examine the queue again. */
	report(a, (struct bk_hub_outcome){.id = 2});
	ok(is_waiting(a), "a successor waits until the end of a job is stored");
	rig_advance(&hub, 100 * BK_MS);
	ok(!is_waiting(a), "it does not wait for the next tick");
	is_int(count_from(a, 3), 1, "one place is free then");
	send_query(BK_HUB_REQ_STEER,
	    (struct bk_hub_jobs_query){.action = BK_STEER_SKIP,
		.ids = rig_text("\1\1")});
	worker_resume(a);
	ok(is_waiting(a), "a successor waits until a skip is stored");
	is_int((int)next_job(a), 4, "the skip frees the place");
}

static void
test_unlisted_skip(void)
{
	begin(
	    "a job that was never delivered keeps its place until its skip is stored");
	must_join(a, LIMIT(1), 0);
	(void)send_publish(admin, "t", "m");
	(void)send_publish(admin, "t", "m");
	/* The messages go to the bookies, so the skip gets a later entry. */
	rig_advance(&hub, 1);
	send_query(BK_HUB_REQ_STEER,
	    (struct bk_hub_jobs_query){.action = BK_STEER_SKIP,
		.ids = rig_text("\1\1")});
	for (int i = 0; i < 100000 && is_waiting(a); i++)
		rig_advance(&hub, BK_MS / 1000);
	ok(next_id(a) == UINT64_MAX,
	    "the event of the stored skip comes first");
	is_int((int)next_id(a), 2, "the successor follows");
}

static void
test_crash(void)
{
	begin("after a crash, a running job waits for its worker");
	must_join(a, LIMIT(1), 0);
	publish_many(admin, "t", 2);
	is_int((int)next_id(a), 1, "a worker has the first job");
	kill_hub();
	open_hub();
	must_join(b, NO_LIMIT, 0);
	is_int(count_from(b, 1), 0, "no other worker gets the running job");
	must_join(a, LIMIT(1), 1);
	is_int((int)next_id(b), 0, "its worker keeps it");
	report(a, (struct bk_hub_outcome){.id = 1});
	is_int(count_from(a, 2) + count_from(b, 2), 1, "the successor follows");
}

static void
test_late_outcome(void)
{
	begin(
	    "the next owner accepts the end of a job that the log does not list");
	must_join(a, LIMIT(1), 0);
	publish_many(admin, "t", 2);
	is_int((int)next_id(a), 1, "a worker has the first job");
	kill_hub();
	open_hub();
	report(a, (struct bk_hub_outcome){.id = 1});
	must_join(a, LIMIT(1), 0);
	is_int((int)next_id(a), 2, "the successor follows");
}

static void
test_changes(void)
{
	struct bk_hub_prefs returning = LIMIT(3);

	begin("a worker cannot change the limit");
	is_int(join(a, LIMIT(1), 0), BK_HUB_OK, "the first limit is accepted");
	is_int(join(b, LIMIT(3), 0), BK_HUB_BUSY, "another limit is refused");
	is_int(match("*", BK_MATCH_WATCH, LIMIT(3)), BK_HUB_OK,
	    "a pattern with another limit is accepted");
	returning.keeps_per_topic = true;
	is_int(join(b, returning, 0), BK_HUB_OK,
	    "a worker that reconnects is accepted");
	publish_many(admin, "t", 3);
	is_int((int)(next_id(a) + next_id(b) + next_id(a) + next_id(b)), 1,
	    "both leave the topic's limit unchanged");
}

static void
test_first_limit(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct rig_frame *f;

	begin("no worker imposes a first limit on running workers");
	must_join(a, NO_LIMIT, 0);
	r.sub_flags = BK_SUB_EXTENDED;
	r.role = BK_ROLE_WORKER;
	r.prefs = LIMIT(1);
	(void)rig_send(b, r);
	f = rig_next(b);
	ok(f != NULL && f->r.code == BK_HUB_BUSY && f->r.has_other_limit,
	    "a field of the response marks the refusal");
	free(f);
	is_int(match("*", BK_MATCH_WATCH, LIMIT(1)), BK_HUB_BUSY,
	    "a pattern's worker is refused too");
	is_int(match("*", BK_MATCH_LIVE | BK_MATCH_CHECK_LIMIT, LIMIT(1)),
	    BK_HUB_BUSY, "the check of a limit predicts that");
	is_int(match("*", BK_MATCH_LIVE, LIMIT(1)), BK_HUB_OK,
	    "an operator's check succeeds");
}

static void
test_retry_beside_busy_worker(void)
{
	begin(
	    "a retry in a topic with a limit does not wait for a busy worker");
	must_join(a, LIMIT(1), 0);
	must_join(b, LIMIT(1), 0);
	worker_set_credit(b, 0);
	publish_many(admin, "t", 1);
	is_int((int)next_id(a), 1, "the idle worker has the job");
	report(a,
	    (struct bk_hub_outcome){.id = 1,
		.kind = BK_OUTCOME_FAILED,
		.tries = 1});
	rig_advance(&hub, 100 * BK_MS);
	ok(!is_waiting(a), "it gets the job again at once");
}

/* Begin with a job that has been assigned to `a`, and whose message is being read. */
static void
begin_fetch(const char *name)
{
	is_memory_short = true;
	begin(name);
	is_memory_short = false;
	must_join(a, NO_LIMIT, 0);
	worker_set_credit(a, 0);
	publish_many(admin, "t", 3);
	rig_advance(&hub, 100 * BK_MS);
	worker_set_credit(a, 10);
	ok(is_waiting(a), "the message is not in memory");
}

static void
test_short_memory(void)
{
	begin_fetch("jobs that did not fit into memory arrive in order");
	publish_many(admin, "t", 2);
	is_int(count_from(a, 1), 5, "the worker gets each job once");

	begin_fetch("a job that is being read is not sent after a pause");
	send_query(BK_HUB_REQ_PAUSE,
	    (struct bk_hub_jobs_query){.pause_ms = 60000});
	rig_advance(&hub, BK_SECOND);
	is_int((int)next_job(a), 0, "the worker gets no job");
	rig_advance(&hub, 60 * BK_SECOND);
	is_int((int)(next_job(a) + next_job(a) + next_job(a)), 1 + 2 + 3,
	    "all jobs follow the pause");

	begin_fetch("a job that is being read outlives its worker");
	must_join(b, NO_LIMIT, 0);
	worker_set_credit(a, 0);
	rig_close(a);
	a = rig_connect(&hub);
	is_int((int)(next_job(b) + next_job(b) + next_job(b)), 1 + 2 + 3,
	    "another worker gets all jobs");
}

/* Count the unfinished jobs up to an id. */
static size_t
count_up_to(const struct job_list *l, uint64_t last)
{
	struct job *j;
	size_t n = 0;

	JOBS_FOREACH(j, l)
		n += j->id <= last;
	return (n);
}

static void
test_oldest_end(void)
{
	struct job_table table = {0};
	struct job_list *l = jobs_open(&table, 1, 1);
	uint32_t seed = 1;
	int errors = 0;

	tap_case(
	    "the search for the last place continues from its previous result");
	for (uint64_t step = 0; step < 20000; step++) {
		uint64_t id, end;
		size_t n;

		seed = seed * 1664525 + 1013904223;
		id = 1 + step / 8 + (seed >> 8) % 64;
		n = 1 + (seed >> 16) % 40;
		if (seed >> 31 != 0)
			jobs_finish(l, id, id);
		else
			(void)jobs_get(l, id);
		jobs_prune(l, step / 8);
		end = jobs_oldest_end(l, n);
		errors += end == UINT64_MAX ? count_up_to(l, end) >= n :
					      count_up_to(l, end) != n;
	}
	is_int(errors, 0, "the result is exact while jobs come and go");
	jobs_prune(l, UINT64_MAX);
	for (uint64_t id = 1; id <= 9; id++)
		(void)jobs_get(l, id);
	is_int((int)jobs_oldest_end(l, 5), 5, "five jobs have a place");
	/* Only a search that began again would notice this unrecorded change. */
	jobs_find(l, 2)->state = JOB_DONE;
	is_int((int)jobs_oldest_end(l, 6), 6,
	    "earlier jobs are not counted again");
	job_table_fini(&table);
}

static void
test_lower_limit(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	static char body[100000];

	begin(
	    "after the limit is lowered, later retries do not keep the oldest out of memory");
	memset(body, 'x', sizeof(body) - 1);
	must_join(a, NO_LIMIT, 0);
	for (int i = 0; i < 8; i++)
		(void)publish_to(admin, "t", body);
	is_int(count_from(a, 1), 8, "a worker has all jobs");
	worker_set_credit(a, 0);
	for (uint64_t id = 1; id <= 8; id++)
		report(a,
		    (struct bk_hub_outcome){.id = id,
			.kind = BK_OUTCOME_FAILED,
			.tries = 1,
			.delay_ms = id == 1 ? 5000 : 0});
	rig_advance(&hub, BK_SECOND);
	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET;
	r.prefs = LIMIT(1);
	is_int(request_code(admin, r), BK_HUB_OK, "an operator sets a limit");
	worker_set_credit(a, 10);
	for (uint64_t id = 1; id <= 8; id++) {
		is_int((int)next_id(a), (int)id, "the oldest job comes next");
		report(a, (struct bk_hub_outcome){.id = id});
	}
}

static void
test_pause(void)
{
	begin(
	    "a pause stops workers at once, and is confirmed once it is stored");
	must_join(a, NO_LIMIT, 0);
	worker_set_credit(a, 0);
	publish_many(admin, "t", 1);
	send_query(BK_HUB_REQ_PAUSE,
	    (struct bk_hub_jobs_query){.pause_ms = BK_HUB_PAUSE_FOREVER});
	ok(is_waiting(admin), "the response waits for the log");
	is_int(next_code(admin), BK_HUB_OK, "the pause begins");
	worker_set_credit(a, 10);
	is_int((int)next_job(a), 0, "a job in memory is not assigned");
	is_int(pause_for(0), BK_HUB_OK, "the pause ends");
	ok(next_id(a) == UINT64_MAX, "the event precedes the job");
	is_int((int)next_id(a), 1, "the job is assigned");

	begin("a pause survives a crash and new preferences, and ends in time");
	(void)subscribe_to(a, "t", "s");
	(void)pause_for(60000);
	publish_many(admin, "t", 1);
	is_int((int)next_job(a), 0, "a sole consumer gets nothing");
	kill_hub();
	open_hub();
	must_join(a, LIMIT(1), 0);
	rig_advance(&hub, 30 * BK_SECOND);
	is_int((int)next_job(a), 0, "the next owner delivers nothing");
	rig_advance(&hub, 60 * BK_SECOND);
	is_int((int)next_job(a), 1, "the pause ends by itself");
}

static void
test_patterns(void)
{
	begin("a topic that only a pattern keeps does not lose its own pause");
	(void)match("*", 0, NO_LIMIT);
	is_int(pause_for(BK_HUB_PAUSE_FOREVER), BK_HUB_OK,
	    "a future topic can be paused");
	rig_advance(&hub, 1200 * BK_SECOND);
	publish_many(admin, "t", 1);
	must_join(a, NO_LIMIT, 0);
	is_int((int)next_job(a), 0, "an idle topic stays paused");

	begin("a new topic is paused if any of its patterns is");
	(void)match("t*", 0, NO_LIMIT);
	(void)match("t*", BK_MATCH_PAUSE,
	    (struct bk_hub_prefs){.pause_ms = BK_HUB_PAUSE_FOREVER});
	(void)match("*", 0, NO_LIMIT);
	publish_many(admin, "t", 1);
	must_join(a, NO_LIMIT, 0);
	is_int((int)next_job(a), 0, "the paused pattern prevails");

	begin(
	    "a pause of a part of a pattern survives a crash, and ends in time");
	(void)match("*", 0, NO_LIMIT);
	(void)match("t*", BK_MATCH_PAUSE,
	    (struct bk_hub_prefs){.pause_ms = 60000});
	kill_hub();
	open_hub();
	rig_advance(&hub, 30 * BK_SECOND);
	publish_many(admin, "t", 1);
	must_join(a, NO_LIMIT, 0);
	is_int((int)next_job(a), 0, "a new topic of the part is paused");
	rig_advance(&hub, 60 * BK_SECOND);
	is_int((int)next_job(a), 1, "the part's pause ends by itself");
}

static void
test_ranks(void)
{
	/* The first and third names have the same CRC-32C. */
	static const char *const topics[] = {"vrsvxkqp", "t", "edknxurb",
	    "unlisted"};
	const size_t count = sizeof(topics) / sizeof(*topics);

	begin(
	    "a topic's rank is its first place in the order, whatever its hash");
	worker_set_order(a, hub.runtime->env,
	    rig_text("\10vrsvxkqp\1t\10edknxurb\10vrsvxkqp"));
	for (size_t i = count; i-- > 0;) {
		struct bk_hub_request r =
		    make_request(BK_HUB_REQ_SUBSCRIBE, topics[i], "s");

		r.sub_flags = BK_SUB_EXTENDED | BK_SUB_RESUME;
		r.role = BK_ROLE_WORKER;
		r.producer = 1;
		is_int(request_code(a, r), BK_HUB_OK, "the worker subscribes");
		publish_many(admin, topics[i], 1);
	}
	rig_advance(&hub, 100 * BK_MS);
	worker_set_credit(a, count);
	for (size_t i = 0; i < count; i++) {
		struct rig_frame *f = rig_next(a);

		ok(f != NULL && bk_bytes_equal(f->r.topic, rig_text(topics[i])),
		    "the most urgent job comes next");
		free(f);
	}
}

int
main(void)
{
	test_places();
	test_unlisted_skip();
	test_crash();
	test_late_outcome();
	test_changes();
	test_first_limit();
	test_retry_beside_busy_worker();
	test_short_memory();
	test_oldest_end();
	test_lower_limit();
	test_pause();
	test_patterns();
	test_ranks();
	kill_hub();
	rig_finish(cluster);
	return (tap_done());
}
