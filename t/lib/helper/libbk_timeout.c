/*
 * libbk_timeout.c - makes libbk's calls wait during an outage, each in its own
 * thread. The test begins the outage at the step "ready".
 */
#include "api/handle/appender.h"
#include "t/lib/helper/libbk.h"

#include <pthread.h>
#include <time.h>
#include <unistd.h>

#define TIMEOUT_MS 2000
/* How much later than its timeout a call may return on a busy machine. */
#define SLACK_MS 8000
#define COUNT(array) (sizeof(array) / sizeof(*(array)))

/* Repeat a call whose short timeout can expire on a busy machine. */
#define INSIST(call) \
	for (int result; (result = (call)) != BK_OK;) \
	EXPECT(BK_UNAVAILABLE, result)

static struct bk_connection *c;
static struct bk_appender *ledger, *wal, *closing, *topic;
static struct bk_stream *stream;
static int64_t ledger_id;

static int64_t
now_ms(void)
{
	struct timespec t;

	CHECK(clock_gettime(CLOCK_MONOTONIC, &t) == 0);
	return ((int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000);
}

/* The functions below test that a call waits as long as its timeout. */

static int
append_to_ledger(void)
{
	return (append_text(ledger, "x", NULL));
}

static int
append_to_log(void)
{
	return (append_text(wal, "x", NULL));
}

static int
append_to_topic(void)
{
	int result = append_text(topic, "x", NULL);

	return (result == BK_NOT_STORED ? BK_UNKNOWN : result);
}

static int
publish(void)
{
	int result = bk_publish(c, "other", "x", 1, NULL);

	return (result == BK_NOT_STORED ? BK_UNKNOWN : result);
}

static int
close_appender(void)
{
	MUST(bk_submit(closing, "x", 1, -1, NULL));
	return (bk_appender_close(closing));
}

static int
read_to_end(void)
{
	const struct bk_item *item;
	int result;

	while ((result = bk_read(stream, -1, &item)) == BK_OK)
		continue;
	return (result);
}

static int
create_ledger(void)
{
	struct bk_appender *a;

	return (bk_create_ledger(c, NULL, NULL, &a));
}

static int
write_log(void)
{
	struct bk_appender *a;

	return (bk_write_log(c, "new", 0, NULL, &a));
}

static int
recover(void)
{
	return (bk_last_entry(c, ledger_id, BK_RECOVER, NULL, NULL));
}

static int
subscribe(void)
{
	struct bk_subscription *s;

	return (bk_subscribe(c, "third", "me", 0, NULL, &s));
}

static int
unsubscribe(void)
{
	return (bk_unsubscribe(c, "fourth", "me"));
}

static int
connect_to_nothing(void)
{
	struct bk_connection *other;

	return (bk_connect(arguments[0], &other));
}

static struct call {
	const char *name;
	int (*run)(void);
	int wanted;
	pthread_t thread;
} calls[] = {
#define CALL(function, result) \
	{ \
#function, function, result, 0 \
	}
    CALL(append_to_ledger, BK_UNKNOWN),
    CALL(append_to_log, BK_UNKNOWN),
    CALL(append_to_topic, BK_UNKNOWN),
    CALL(publish, BK_UNKNOWN),
    CALL(close_appender, BK_UNKNOWN),
    CALL(read_to_end, BK_UNAVAILABLE),
    CALL(create_ledger, BK_UNAVAILABLE),
    CALL(write_log, BK_UNAVAILABLE),
    CALL(recover, BK_UNAVAILABLE),
    CALL(subscribe, BK_UNAVAILABLE),
    CALL(unsubscribe, BK_UNAVAILABLE),
    CALL(connect_to_nothing, BK_UNAVAILABLE),
};

static void *
measure(void *arg)
{
	const struct call *call = arg;
	int64_t began = now_ms(), took;
	int result = call->run();

	took = now_ms() - began;
	printf("%s: %d ms: %s\n", call->name, (int)took, bk_error());
	CHECK(result == call->wanted && strstr(bk_error(), " --") == NULL);
	CHECK(took >= TIMEOUT_MS - 50 && took <= TIMEOUT_MS + SLACK_MS);
	return (NULL);
}

/* The argument is the settings for a cluster that does not respond. */
static void
expiry(void)
{
	struct bk_connection *patient = connect_with(NULL);
	struct call late = CALL(publish, BK_UNKNOWN);
	struct bk_subscription *subscription;
	struct bk_appender *abandoned;

	fill_log(patient, "long");
	MUST(bk_create_ledger(patient, NULL, &ledger_id, &abandoned));
	MUST(append_text(abandoned, "x", NULL));
	INSIST(bk_connect("timeout 2s", &c));
	INSIST(bk_create_ledger(c, NULL, NULL, &ledger));
	INSIST(bk_write_log(c, "log", BK_FENCE, NULL, &wal));
	INSIST(bk_write_log(c, "closing", BK_FENCE, NULL, &closing));
	INSIST(bk_write_topic(c, "topic", "lossy", &topic));
	INSIST(bk_read_log(c, "long", NULL, 0, NULL, &stream));
	INSIST(bk_subscribe(c, "other", "me", BK_FENCE, NULL, &subscription));
	pause_at("ready");
	for (size_t i = 0; i < COUNT(calls); i++)
		CHECK(pthread_create(&calls[i].thread, NULL, measure,
			  &calls[i]) == 0);
	for (size_t i = 0; i < COUNT(calls); i++)
		CHECK(pthread_join(calls[i].thread, NULL) == 0);
	EXPECT(BK_NOT_STORED, append_to_log());
	/* The time for which the subscription has waited must not count. */
	(void)usleep(TIMEOUT_MS / 4 * 1000);
	(void)measure(&late);
	pause_at("expired");
	(void)bk_subscription_close(subscription);
	(void)bk_appender_close(abandoned);
	EXPECT(BK_UNKNOWN, bk_appender_close(ledger));
	EXPECT(BK_UNKNOWN, bk_appender_close(wal));
	(void)bk_appender_close(topic);
	bk_stream_close(stream);
	bk_disconnect(c);
	bk_disconnect(patient);
}

/* The hub client normally gives up before a topic's appender does. No setting
 * changes that order, so this scenario shortens the appender's own limit. */
static void
late_response(void)
{
	uint64_t before, after, ticket;

	c = connect_with("timeout 5min\nlossy");
	MUST(bk_publish(c, "topic", "x", 1, &before));
	MUST(bk_write_topic(c, "topic", NULL, &topic));
	topic->timeout = BK_MS;
	pause_at("ready");
	EXPECT(BK_UNKNOWN, append_text(topic, "late", NULL));
	CHECK(strstr(bk_error(), "timed out waiting for a response") != NULL);
	pause_at("expired");
	/* The hub responds to the late message before this one. */
	MUST(bk_publish(c, "topic", "x", 1, &after));
	CHECK(after == before + 2);
	EXPECT(BK_UNKNOWN, bk_durable(topic, &ticket));
	CHECK(ticket == 0);
	EXPECT(BK_UNKNOWN, bk_appender_close(topic));
	bk_disconnect(c);
}

/* The functions below test that calls survive a shorter outage. */

static struct writer {
	const char *log, *settings; /* Without a log, it writes a ledger. */
	struct bk_appender *appender;
	pthread_t thread;
} writers[] = {
    {.log = NULL}, {.log = "plain"},
    {.log = "by-size", .settings = "roll-size 1"},
    {.log = "by-time", .settings = "roll-time 1s"},
    {.log = "single", .settings = "ensemble 1"},
    {.log = "all", .settings = "ensemble 3\nack-quorum 3\nroll-size 8"},
    {.log = "late"}, /* This one is opened during the outage. */
};

static void
open_writer(struct writer *w)
{
	MUST(w->log != NULL ?
		bk_write_log(c, w->log, 0, w->settings, &w->appender) :
		bk_create_ledger(c, w->settings, NULL, &w->appender));
	MUST(append_text(w->appender, "one", NULL));
}

static void *
finish_writer(void *arg)
{
	struct writer *w = arg;

	if (w->appender == NULL)
		open_writer(w);
	MUST(append_text(w->appender, "two", NULL));
	MUST(append_text(w->appender, "three", NULL));
	MUST(bk_appender_close(w->appender));
	return (NULL);
}

static void
survival(void)
{
	c = connect_with("timeout 5min");
	fill_log(c, "long");
	MUST(bk_read_log(c, "long", NULL, 0, NULL, &stream));
	for (size_t i = 0; i < COUNT(writers) - 1; i++)
		open_writer(&writers[i]);
	pause_at("ready");
	for (size_t i = 0; i < COUNT(writers); i++)
		CHECK(pthread_create(&writers[i].thread, NULL, finish_writer,
			  &writers[i]) == 0);
	EXPECT(BK_END, read_to_end());
	for (size_t i = 0; i < COUNT(writers); i++)
		CHECK(pthread_join(writers[i].thread, NULL) == 0);
	bk_stream_close(stream);
	bk_disconnect(c);
}

int
main(int argc, char **argv)
{
	static const struct scenario scenarios[] = {{"expiry", expiry},
	    {"late-response", late_response}, {"survival", survival}, {0}};

	(void)argc;
	return (run_scenario(scenarios, argv));
}
