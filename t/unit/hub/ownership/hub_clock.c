/*
 * hub_clock.c - tests a hub whose machine is suspended or paused, or has a wrong clock.
 *
 * The test replaces the clocks of base/os/clock.h. The checker of the random histories
 * sees only the true time. "hub_clock SEED" runs one history.
 */
#include "base/os/clock.h"
#include "client/clock/clock_codec.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/delays/codec.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/shard/observer.h"
#include "hub-relay/shard/shard_impl.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/sharing/sharing.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"
#include "t/lib/alarms.h"
#include "t/lib/fixtures/hub_world.h"

#define HOUR_MS INT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)
#define SLACK_MS 1000
#define STEPS 30
#define HISTORIES 40

static struct world w;
static struct ownership *owner;
static struct clocks {
	int64_t suspended_ms, paused_ms;
	int64_t error_ms; /* of both the machine and the metadata store */
	int64_t machine_error_ms, store_error_ms;
	/* If positive, the clocks are set back after this many more reads. */
	int reads_until_reset;
} clocks;

static int64_t
count_read(int64_t ms)
{
	if (clocks.reads_until_reset > 0 && --clocks.reads_until_reset == 0)
		clocks.error_ms = -40 * DAY_MS;
	return (ms);
}

int64_t
bk_uptime_ms(void)
{
	return (clocks.suspended_ms +
	    (w.c != NULL ? sim_now(w.c->sim) / BK_MS : 0));
}

static int64_t
true_ms(void)
{
	return (20000 * DAY_MS + clocks.paused_ms + bk_uptime_ms());
}

int64_t
bk_wall_ms(void)
{
	return (true_ms() + clocks.error_ms + clocks.machine_error_ms);
}

int64_t
bk_host_ms(void)
{
	return (count_read(bk_wall_ms()));
}

static int64_t
store_ms(void *arg)
{
	(void)arg;
	return (
	    count_read(true_ms() + clocks.error_ms + clocks.store_error_ms));
}

/* `before` is the reading of the clock that preceded the claim. */
static void
attach_owner(bool embedded, const struct bk_age_clock *before)
{
	w.hub.runtime->client.embedded = embedded;
	w.pub = rig_connect(&w.hub);
	owner = sim_checked(calloc(1, sizeof(*owner) + sizeof(struct slot)));
	owner->hub = &w.hub.hub;
	owner->tree = &w.hub.runtime->tree;
	if (store_clock_set_jumps(owner, before, w.hub.shard->claim) != BK_OK)
		abort();
	owner->slots[0].state = SLOT_OURS;
	owner->slots[0].shard = w.hub.shard;
}

static void
start_hub(bool embedded, struct remotes *remotes)
{
	struct bk_age_clock clock;

	if (bk_age_clock_read(&sim_process_new(w.c, 3)->tree, embedded,
		BK_CLOCK_CONFIRM, &clock) != BK_OK)
		abort();
	w.hub = (struct rig){.hub = {.remotes = remotes,
				 .timeline = clock.timeline,
				 .gap_ms = clock.gap_ms}};
	if (rig_open(&w.hub, w.c, "a") != BK_OK)
		abort();
	attach_owner(embedded, &clock);
}

static void
kill_hub(void)
{
	bk_fiber_cancel(&owner->store_clock.fiber);
	free(owner);
	rig_close(w.pub);
	rig_kill(&w.hub);
}

static void
begin(uint64_t seed, bool embedded, struct remotes *remotes)
{
	clocks = (struct clocks){0};
	w.c = sim_cluster_new(seed, 3);
	mem_store_clock(w.c->store, store_ms, NULL);
	start_hub(embedded, remotes);
}

static void
end(void)
{
	kill_hub();
	rig_finish(w.c);
	w.c = NULL;
}

static void
run_for(int seconds)
{
	while (seconds-- > 0) {
		store_clock_tick(owner);
		rig_advance(&w.hub, BK_SECOND);
	}
}

/* Return the date that a request would get now. */
static int64_t
next_date(void)
{
	ownership_check_clock(owner);
	return (shard_clock_ms(w.hub.shard));
}

static bool
is_on_time(void)
{
	return (llabs(next_date() - true_ms()) <= SLACK_MS);
}

static int64_t
pick(uint64_t n)
{
	return ((int64_t)sim_random(w.c->sim, n));
}

/* Return true if the hub can correct its dates without asking the store. */
static bool
disturb(bool embedded, bool clock_fails)
{
	int64_t size_ms = HOUR_MS + pick(40 * DAY_MS);

	switch (pick(clock_fails ? 5 : 3)) {
	case 0:
		clocks.suspended_ms += size_ms;
		return (true);
	case 1:
		clocks.paused_ms += size_ms;
		return (embedded);
	case 2:
		if (clocks.error_ms <= 0 &&
		    w.c->nprocesses + 2 <= SIM_PROCESSES_MAX) {
			kill_hub();
			start_hub(embedded, NULL);
		}
		return (true);
	default:
		clocks.error_ms =
		    clocks.error_ms != 0 ? 0 : (pick(2) * 2 - 1) * size_ms;
		return (embedded);
	}
}

/* Return the first rule that the history violates, or "". */
static const char *
run_history(bool embedded, bool clock_fails)
{
	struct {
		int64_t date_ms, true_ms, uptime_ms;
	} dated[STEPS];

	for (int n = 0; n < STEPS; n++) {
		bool is_immediate = disturb(embedded, clock_fails);

		dated[n].date_ms = next_date();
		dated[n].true_ms = true_ms();
		dated[n].uptime_ms = bk_uptime_ms();
		if (is_immediate && clocks.error_ms == 0 && !is_on_time())
			return ("the first message has a wrong date");
		run_for(2 + (int)pick(100));
		if (clocks.error_ms == 0 && !is_on_time())
			return ("later messages have a wrong date");
		for (int i = 0; i <= n; i++) {
			int64_t age_ms =
			    shard_age(w.hub.shard, dated[i].date_ms).least_ms;

			if (age_ms > true_ms() - dated[i].true_ms + SLACK_MS)
				return ("a message would expire early");
			if (!clock_fails &&
			    age_ms <
				bk_uptime_ms() - dated[i].uptime_ms - SLACK_MS)
				return ("a message would expire late");
		}
	}
	return ("");
}

static void
test_one_wrong_clock(void)
{
	tap_case(
	    "a jump of only the machine's or the store's clock is ignored");
	alarms_begin();
	begin(1, false, NULL);
	clocks.machine_error_ms = DAY_MS;
	run_for(70);
	ok(is_on_time(), "the machine's clock changes no date");
	clocks = (struct clocks){.store_error_ms = DAY_MS};
	run_for(70);
	ok(is_on_time(), "the store's clock changes no date");
	ok(strstr(alarms_end(), "s behind the clock") != NULL, "the hub warns");
	end();
}

static void
test_region_backlog(void)
{
	struct remotes remotes = {.keep_ms = DAY_MS};
	const char *why;
	const struct remote *far = sim_checked(
	    remotes_add(&remotes, "far=unix:/far", "here", true, &why));

	tap_case("a remote region gets time to reconnect after a suspension");
	begin(1, true, &remotes);
	run_for(2);
	(void)publish_to(w.pub, "t", "m");
	run_for(2);
	clocks.error_ms = 2 * DAY_MS;
	run_for(200);
	is_int(far->lost, 0, "a wrong clock drops no backlog");
	clocks.suspended_ms = 2 * DAY_MS;
	run_for(100);
	is_int(far->lost, 0, "the backlog outlasts the suspension");
	run_for(100);
	is_int(far->lost, 1, "it expires if the region does not return");
	end();
	remotes_fini(&remotes);
}

static void
fail_job(struct client *worker, uint64_t id, uint32_t delay_ms)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_OUTCOMES, "t", "s");
	struct bk_buf list = {0};

	if (bk_hub_outcome_put(&list,
		&(struct bk_hub_outcome){.id = id,
		    .kind = BK_OUTCOME_FAILED,
		    .tries = 1,
		    .delay_ms = delay_ms}) == -1)
		abort();
	r.producer = 1;
	r.outcomes = bk_buf_content(&list);
	is_int(request_code(worker, r), BK_HUB_OK, "a job fails");
	bk_buf_fini(&list);
}

static void
test_retry_delays(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct client *worker;

	tap_case("a jump of the clock and its reversal change no retry delay");
	begin(1, true, NULL);
	worker = rig_connect(&w.hub);
	worker->attached.level = BK_HUB_FEATURES;
	r.sub_flags = BK_SUB_EXTENDED;
	r.role = BK_ROLE_WORKER;
	r.producer = 1;
	is_int(request_code(worker, r), BK_HUB_OK, "a worker subscribes");
	worker_set_credit(worker, 10);
	for (uint64_t id = 1; id <= 2; id++) {
		(void)publish_to(w.pub, "t", "m");
		is_int(next_id(worker), id, "the worker gets a job");
	}
	for (int64_t days = 1; days >= 0; days--) {
		fail_job(worker, 1, 60000);
		clocks.error_ms = days * DAY_MS;
		run_for(1);
		fail_job(worker, 2, 5000);
		is_int(next_id(worker), 2, "the short delay ends first");
		run_for(48);
		ok(rig_silent(worker), "the long delay does not end early");
		is_int(next_id(worker), 1, "it ends on time");
	}
	rig_close(worker);
	end();
}

static void
test_resent_message(void)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = rig_text("x"),
	    .producer = 1,
	    .number = 1};

	tap_case("a jump of the clock makes no hub forget a publisher");
	begin(1, true, NULL);
	is_int(request_code(w.pub, r), BK_HUB_OK, "a message is stored");
	clocks.error_ms = DAY_MS;
	run_for(100);
	kill_hub();
	start_hub(true, NULL);
	run_for(100);
	is_int(request_code(w.pub, r), BK_HUB_OK, "it is resent");
	is_int(w.hub.hub.counters.duplicates, 1, "the hub recognizes it");
	end();
}

static uint64_t
first_since(const char *name, int64_t time_ms)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", name);
	struct client *c = rig_connect(&w.hub);
	uint64_t id;

	r.sub_flags = BK_SUB_EXTENDED;
	r.seek = BK_SEEK_TIME;
	r.seek_to = (uint64_t)time_ms;
	is_int(request_code(c, r), BK_HUB_OK, "a subscriber seeks to a time");
	id = next_id(c);
	rig_close(c);
	return (id);
}

static void
test_search_by_time(void)
{
	struct client *keeper;
	int64_t before_ms;

	tap_case("the dates of a wrong clock do not mislead a search by time");
	begin(1, true, NULL);
	keeper = rig_connect(&w.hub);
	is_int(request_code(keeper,
		   make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s")),
	    BK_HUB_OK, "a subscription keeps the messages");
	before_ms = true_ms();
	for (int64_t days = 365; days >= 0; days -= 365) {
		clocks.error_ms = days * DAY_MS;
		run_for(100);
		(void)publish_to(w.pub, "t", "m");
	}
	is_int(first_since("late", true_ms() - 10000), 2,
	    "the misdated message is not replayed");
	is_int(first_since("early", before_ms), 1, "it is not skipped either");
	rig_close(keeper);
	end();
}

static void
publish_later(enum bk_hub_due_kind kind, int64_t ms)
{
	const struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = rig_text("x"),
	    .due = {kind, ms}};

	is_int(request_code(w.pub, r), BK_HUB_OK, "a message is delayed");
}

static uint64_t
count_delayed(void)
{
	struct shard_stats stats;

	shard_stats(w.hub.shard, &stats);
	return (stats.delayed);
}

/* Suspend the machine until a true time, and return how many messages still wait. */
static uint64_t
count_delayed_at(int64_t time_ms)
{
	clocks.suspended_ms += time_ms - true_ms();
	run_for(2);
	return (count_delayed());
}

static void
stop_hub(bool with_snapshot)
{
	if (with_snapshot)
		is_int(rig_release(&w.hub), BK_OK, "the shard is released");
	kill_hub();
}

/* Add the reading of a machine that has just booted, and whose clock is right. */
static void
boot_second_machine(void)
{
	const struct bk_tree *tree = owner->tree;
	char path[BK_PATH_MAX + 1];
	struct bk_clock_history h;
	struct bk_buf text = {0};
	struct bk_age_clock clock;
	struct bk_node node;

	bk_tree_path(tree, path, "-bk/names");
	if (bk_age_clock_read(tree, false, BK_CLOCK_CONFIRM, &clock) != BK_OK ||
	    bk_node_get(tree->meta, path, BK_NO_WATCH, &node) != BK_OK)
		abort();
	bk_clock_history_decode(node.data, &h);
	bk_clock_history_add(&h,
	    &(struct bk_clock_reading){.boot = 2,
		.host = 2,
		.store_ms = store_ms(NULL),
		.local_ms = true_ms()});
	if (bk_clock_history_encode(&h, &text) == -1 ||
	    bk_node_set(tree->meta, path, bk_buf_content(&text),
		node.stat.version, NULL) != BK_OK)
		abort();
	bk_buf_fini(&text);
	bk_node_fini(&node);
}

/* The cluster reboots, and its clock then shows that two days have passed. Each bit of
 * `snapshots` makes one hub stop in an orderly way. */
static void
test_downtime(bool is_real, unsigned snapshots)
{
	int64_t due_ms;

	tap_case("%s (snapshots %u)",
	    is_real ? "confirmed downtime counts once towards a delay" :
		      "a wrong clock after a reboot shortens no delay",
	    snapshots);
	begin(1, false, NULL);
	clocks.suspended_ms = 100 * DAY_MS;
	run_for(70);
	due_ms = true_ms() + 30 * DAY_MS;
	publish_later(BK_DUE_AFTER, due_ms - true_ms());
	run_for(20);
	publish_later(BK_DUE_AT, due_ms);
	publish_later(BK_DUE_AFTER, due_ms - true_ms());
	stop_hub(snapshots & 1);
	clocks = (struct clocks){.paused_ms = (is_real ? 102 : 100) * DAY_MS,
	    .error_ms = is_real ? 0 : 2 * DAY_MS};
	start_hub(false, NULL);
	publish_later(BK_DUE_AFTER, due_ms - true_ms());
	stop_hub(snapshots & 2);
	start_hub(false, NULL);
	boot_second_machine();
	run_for(70);
	clocks.error_ms = 0;
	run_for(70);
	if (is_real) {
		stop_hub(snapshots & 4);
		start_hub(false, NULL);
		run_for(70);
	}
	is_int(count_delayed_at(due_ms - 3000), 4, "no message is early");
	is_int(count_delayed_at(due_ms + 60000), 0,
	    "none is over a minute late");
	end();
}

static void
test_hand_over(void)
{
	int64_t date_ms;

	tap_case("a handover to a machine that has just booted loses no time");
	begin(1, false, NULL);
	clocks.suspended_ms = DAY_MS;
	run_for(70);
	date_ms = next_date();
	run_for(30);
	store_clock_hand_over(owner);
	rig_advance(&w.hub, 100 * BK_MS);
	stop_hub(true);
	clocks = (struct clocks){.paused_ms = DAY_MS};
	start_hub(false, NULL);
	is_int((shard_convert_date(w.hub.shard, date_ms) - date_ms) / 1000, 0,
	    "the seconds by which a pause is prolonged");
	end();
}

/* The samples in t/upgrade cannot hold this state, which needs a reboot. */
static void
test_stored_downtime(void)
{
	static const uint8_t saved[] = {0, 0, 0, 3, 4, 5, 6, 7, 8, 9, 0};
	const struct downtime want = {.ms = 4,
	    .last_id = 5,
	    .moment_ms = 6,
	    .offset_ms = 7};
	struct delays t = {0};
	struct bk_cursor c;
	int64_t saved_ms;

	tap_case("the stored form of unconfirmed downtime stays readable");
	bk_cursor_init(&c, saved, sizeof(saved));
	is_int(delays_load(&t, NULL, &c, &saved_ms), BK_OK, "the table loads");
	ok(memcmp(&t.downtime, &want, sizeof(want)) == 0, "the fields match");
	delays_fini(&t);
}

static void
test_catch_up(void)
{
	tap_case(
	    "a shard publishes its overdue messages before it serves clients");
	begin(1, true, NULL);
	publish_later(BK_DUE_AFTER, DAY_MS);
	publish_later(BK_DUE_AFTER, 3 * DAY_MS);
	stop_hub(true);
	clocks.suspended_ms = 2 * DAY_MS;
	start_hub(true, NULL);
	is_int(count_delayed(), 1, "only the later message still waits");
	end();
}

static void
read_clock(bool embedded, enum bk_clock_access access,
    struct bk_age_clock *clock)
{
	is_int(bk_age_clock_read(owner->tree, embedded, access, clock), BK_OK,
	    "the clock is read");
}

/* The clocks are set back in the middle of a reading. A writer then starts a ledger,
 * and the clocks are corrected before the next regular reading. */
static void
test_reset_during_reading(bool embedded, int reads)
{
	struct bk_age_clock clock;
	int64_t date_ms, age_ms;

	begin(1, embedded, NULL);
	clocks.reads_until_reset = reads;
	read_clock(embedded, BK_CLOCK_CONFIRM, &clock);
	is_int(clocks.reads_until_reset, 0, "the clocks were set back");
	date_ms = store_ms(NULL);
	read_clock(embedded, BK_CLOCK_WATCH, &clock);
	clocks.error_ms = 0;
	clocks.suspended_ms += HOUR_MS;
	read_clock(embedded, BK_CLOCK_CONFIRM, &clock);
	age_ms = bk_age_clock_age(&clock, date_ms).least_ms;
	is_int((age_ms + SLACK_MS) / 60000, 60,
	    "the age in minutes, with the jump after read %d", reads);
	end();
}

static void
test_jump_around_claim(int64_t error_ms)
{
	struct bk_age_clock clock;

	begin(1, false, NULL);
	is_int(store_clock_read(owner, &clock), BK_OK, "the clock is read");
	kill_hub();
	clocks.store_error_ms = error_ms;
	w.hub = (struct rig){0};
	is_int(rig_open(&w.hub, w.c, "a"), BK_OK, "the shard is claimed");
	clocks.store_error_ms = 0;
	attach_owner(false, &clock);
	ok(llabs(claim_clock_offset(w.hub.shard->claim)) <= SLACK_MS,
	    "the claim loses its error of %" PRId64 " ms", error_ms);
	end();
}

int
main(int argc, char **argv)
{
	uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;

	tap_case(
	    "dates are right whenever the clocks are, and no age is too high");
	for (uint64_t seed = first; seed <= (argc > 1 ? first : HISTORIES);
	     seed++) {
		begin(seed, seed % 2 == 0, NULL);
		is_str(run_history(seed % 2 == 0, seed % 3 != 0), "",
		    "seed %" PRIu64, seed);
		end();
	}
	test_one_wrong_clock();
	test_region_backlog();
	test_retry_delays();
	test_resent_message();
	test_search_by_time();
	for (unsigned snapshots = 0; snapshots < 8; snapshots++)
		test_downtime(true, snapshots);
	for (unsigned snapshots = 0; snapshots < 4; snapshots++)
		test_downtime(false, snapshots);
	test_hand_over();
	test_stored_downtime();
	test_catch_up();
	tap_case("a jump that only the claim has seen does not set the clock");
	test_jump_around_claim(HOUR_MS);
	test_jump_around_claim(-HOUR_MS);
	tap_case("a jump during a reading of the clock does not falsify ages");
	for (int reads = 1; reads <= 4; reads++) {
		test_reset_during_reading(true, reads);
		test_reset_during_reading(false, reads);
	}
	return (tap_done());
}
