/* libbk_interrupt.c - interrupts libbk's calls from a signal handler and a thread. */
#include "t/lib/helper/libbk.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define ROUNDS 150

/* Make a call that only the alarm can end. */
#define INTERRUPTED(result, call) \
	do { \
		set_alarm(); \
		EXPECT(result, call); \
		await_alarm(); \
	} while (0)

static struct bk_interrupter *interrupter;
static _Atomic bool has_rung, is_done;

static void
on_alarm(int number)
{
	(void)number;
	/* NOLINTNEXTLINE(bugprone-signal-handler,cert-sig30-c): it is safe */
	bk_interrupt(interrupter);
	has_rung = true;
}

static void
set_alarm(void)
{
	has_rung = false;
	CHECK(setitimer(ITIMER_REAL,
		  &(struct itimerval){.it_value.tv_usec = 50000}, NULL) == 0);
}

static void
await_alarm(void)
{
	CHECK(has_rung);
	bk_interrupter_reset(interrupter);
}

static void *
await_cluster(void *connection)
{
	struct bk_appender *none;

	(void)bk_interrupter_use(interrupter);
	EXPECT(BK_INTERRUPTED, bk_create_ledger(connection, NULL, NULL, &none));
	return (NULL);
}

/* Interrupt a publisher while another thread connects to the silent cluster. */
static void
interrupt_two_threads(void)
{
	struct bk_connection *c;
	char settings[256];
	pthread_t thread;
	int result;

	(void)snprintf(settings, sizeof(settings), "%s\nhub unix:absent",
	    arguments[0]);
	c = connect_with(settings);
	CHECK(pthread_create(&thread, NULL, await_cluster, c) == 0);
	(void)usleep(50000); /* Either order is valid, but this one is rarer. */
	set_alarm();
	result = bk_publish(c, "topic", "never", 5, NULL);
	CHECK(result == BK_NOT_STORED || result == BK_UNKNOWN);
	CHECK(pthread_join(thread, NULL) == 0);
	await_alarm();
	bk_disconnect(c);
}

/* The argument is the settings for a cluster that does not respond. */
static void
outage(void)
{
	const struct sigaction action = {.sa_handler = on_alarm,
	    .sa_flags = SA_RESTART};
	struct bk_connection *c = connect_with("timeout 1h"), *other;
	struct bk_connection *leaving = connect_with("timeout 1h");
	struct bk_appender *a, *closing, *topic, *none;
	struct bk_subscription *subscription, *second;
	const struct bk_item *item;
	struct bk_stream *s;
	uint64_t ticket;
	int result;

	MUST(bk_interrupter_new(&interrupter));
	CHECK(bk_interrupter_use(interrupter) == NULL);
	CHECK(sigaction(SIGALRM, &action, NULL) == 0);
	MUST(bk_write_log(c, "log", 0, NULL, &a));
	MUST(bk_write_log(c, "closing", 0, NULL, &closing));
	MUST(bk_subscribe(c, "other", "me", 0, NULL, &subscription));
	MUST(bk_subscription_close(subscription));
	MUST(bk_write_topic(c, "topic", NULL, &topic));
	MUST(bk_subscribe(c, "topic", "me", 0, NULL, &subscription));
	MUST(bk_read_log(c, "log", NULL, BK_FOLLOW, NULL, &s));
	MUST(bk_publish(leaving, "other", "x", 1, NULL));
	pause_at("ready");

	bk_interrupt(interrupter);
	EXPECT(BK_NOT_STORED, append_text(a, "never", NULL));
	EXPECT(BK_NOT_STORED, bk_publish(c, "topic", "never", 5, NULL));
	EXPECT(BK_INTERRUPTED, bk_delete_log(c, "log"));
	bk_interrupter_reset(interrupter);
	/* On a busy machine, the alarm may precede the call. */
	do {
		set_alarm();
		result = append_text(a, "pending", NULL);
		await_alarm();
	} while (result == BK_NOT_STORED);
	EXPECT(BK_UNKNOWN, result);
	do {
		set_alarm();
		result = bk_publish(c, "topic", "pending", 7, NULL);
		await_alarm();
	} while (result == BK_NOT_STORED);
	EXPECT(BK_UNKNOWN, result);
	INTERRUPTED(BK_INTERRUPTED, bk_wait(a, 1, -1, NULL));
	INTERRUPTED(BK_INTERRUPTED, bk_read(s, 3600000, &item));
	INTERRUPTED(BK_INTERRUPTED, bk_receive(subscription, -1, &item));
	INTERRUPTED(BK_INTERRUPTED, bk_connect(arguments[0], &other));
	INTERRUPTED(BK_INTERRUPTED, bk_create_ledger(c, NULL, NULL, &none));
	INTERRUPTED(BK_INTERRUPTED, bk_write_log(c, "new", 0, NULL, &none));
	INTERRUPTED(BK_INTERRUPTED,
	    bk_subscribe(c, "t", "me", 0, NULL, &second));
	INTERRUPTED(BK_INTERRUPTED, bk_unsubscribe(c, "u", "me"));
	MUST(bk_submit(closing, "x", 1, -1, NULL));
	INTERRUPTED(BK_UNKNOWN, bk_appender_close(closing));
	MUST(bk_submit(topic, "x", 1, -1, NULL));
	INTERRUPTED(BK_UNKNOWN, bk_appender_close(topic));
	do {
		set_alarm();
		result = bk_publish(leaving, "other", "x", 1, NULL);
		await_alarm();
	} while (result == BK_NOT_STORED);
	EXPECT(BK_UNKNOWN, result);
	bk_disconnect(leaving);
	interrupt_two_threads();
	pause_at("interrupted");

	MUST(append_text(a, "later", NULL));
	MUST(bk_durable(a, &ticket));
	CHECK(
	    ticket == 2 && reads_text(s, "pending") && reads_text(s, "later"));
	MUST(bk_receive(subscription, -1, &item));
	CHECK(strcmp(item->data, "pending") == 0);
	MUST(bk_write_log(c, "closing", 0, NULL, &closing));
	MUST(bk_appender_close(closing));
	MUST(bk_appender_close(a));
	MUST(bk_subscription_close(subscription));
	bk_stream_close(s);
	bk_disconnect(c);
	bk_interrupter_free(interrupter);
}

/* The functions below interrupt calls at random moments. */

static void *
interrupt_randomly(void *arg)
{
	unsigned seed = 1;

	while (!is_done) {
		(void)usleep(
		    (useconds_t)(rand_r(&seed) % (128 << rand_r(&seed) % 10)));
		bk_interrupt(interrupter);
	}
	return (arg);
}

static bool
succeeds(int result)
{
	if (result != BK_OK)
		EXPECT(BK_INTERRUPTED, result);
	bk_interrupter_reset(interrupter);
	return (result == BK_OK);
}

/* Open a handle of each kind, and return the outcome of one entry. */
static int
use_everything(struct bk_connection *c, int round)
{
	struct bk_subscription *subscription;
	struct bk_connection *other;
	struct bk_appender *a;
	struct bk_stream *s;
	int outcome = BK_NOT_STORED;

	if (succeeds(bk_connect(NULL, &other)) &&
	    succeeds(
		bk_subscribe(other, "t", "me", BK_FENCE, NULL, &subscription)))
		(void)succeeds(bk_subscription_close(subscription));
	bk_disconnect(other);
	if (succeeds(bk_read_log(c, "log", NULL, BK_FROM_END, NULL, &s)))
		bk_stream_close(s);
	if (succeeds(bk_create_ledger(c, NULL, NULL, &a)))
		(void)succeeds(bk_appender_close(a));
	/* This also shows that no interrupted call keeps the writer lock. */
	if (succeeds(bk_write_log(c, "log", 0, NULL, &a))) {
		outcome = bk_append(a, &round, sizeof(round), NULL);
		bk_interrupter_reset(interrupter);
		if (bk_appender_close(a) == BK_OK && outcome == BK_UNKNOWN)
			outcome = BK_OK;
	}
	return (outcome);
}

static void
random_moments(void)
{
	struct bk_connection *c = connect_with(NULL);
	int outcomes[ROUNDS], stored[ROUNDS] = {0}, round, result;
	const struct bk_item *item;
	struct bk_appender *a;
	struct bk_stream *s;
	pthread_t thread;

	MUST(bk_write_log(c, "log", 0, NULL, &a));
	MUST(bk_appender_close(a));
	MUST(bk_interrupter_new(&interrupter));
	(void)bk_interrupter_use(interrupter);
	CHECK(pthread_create(&thread, NULL, interrupt_randomly, NULL) == 0);
	for (round = 0; round < ROUNDS; round++)
		outcomes[round] = use_everything(c, round);
	is_done = true;
	CHECK(pthread_join(thread, NULL) == 0);
	bk_interrupter_free(interrupter);
	MUST(bk_write_log(c, "log", 0, NULL, &a));
	MUST(bk_appender_close(a));
	MUST(bk_read_log(c, "log", NULL, 0, NULL, &s));
	while ((result = bk_read(s, -1, &item)) == BK_OK) {
		memcpy(&round, item->data, sizeof(round));
		stored[round]++;
	}
	EXPECT(BK_END, result);
	for (round = 0; round < ROUNDS; round++)
		CHECK(outcomes[round] == BK_UNKNOWN ?
			stored[round] <= 1 :
			stored[round] == (outcomes[round] == BK_OK));
	bk_stream_close(s);
	bk_disconnect(c);
}

/* The functions below interrupt the start of the local cluster. */

/* A child that has exited counts until it is reaped. */
static bool
has_child(void)
{
	siginfo_t info;

	return (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0);
}

static void *
interrupt_start(void *arg)
{
	while (!is_done && !has_child())
		(void)usleep(100);
	bk_interrupt(interrupter);
	return (arg);
}

static void
local_start(void)
{
	struct bk_connection *c;
	pthread_t thread;

	MUST(bk_interrupter_new(&interrupter));
	(void)bk_interrupter_use(interrupter);
	CHECK(pthread_create(&thread, NULL, interrupt_start, NULL) == 0);
	(void)succeeds(bk_connect(NULL, &c));
	is_done = true;
	CHECK(pthread_join(thread, NULL) == 0);
	bk_interrupter_free(interrupter);
	bk_disconnect(c);
	for (int polls = 0; has_child(); polls++) {
		CHECK(polls < 3000);
		(void)usleep(10000);
	}
	bk_disconnect(connect_with(NULL));
}

int
main(int argc, char **argv)
{
	static const struct scenario scenarios[] = {{"outage", outage},
	    {"random", random_moments}, {"start", local_start}, {0}};

	(void)argc;
	return (run_scenario(scenarios, argv));
}
