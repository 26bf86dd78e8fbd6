/* libbk_log SCENARIO: uses ledgers and named logs through libbk. */
#include "t/lib/helper/libbk.h"

#include <pthread.h>

static void
ledger(void)
{
	struct bk_connection *c = connect_with(NULL);
	const struct bk_item *item;
	struct bk_appender *a;
	struct bk_position at;
	struct bk_stream *s;
	int64_t id, last;

	MUST(bk_create_ledger(c, "password-file /dev/null", &id, &a));
	MUST(append_text(a, "zero", &at));
	CHECK(at.ledger == id && at.entry == 0);
	MUST(bk_append(a, NULL, 0, &at));
	MUST(bk_read_ledger(c, id, 0, BK_FOLLOW, NULL, &s));
	CHECK(reads_text(s, "zero") && reads_text(s, ""));
	EXPECT(BK_AGAIN, bk_read(s, 10, &item));
	EXPECT(BK_UNCONFIRMED, bk_last_entry(c, id, 0, NULL, &last));
	MUST(append_text(a, "two", NULL));
	MUST(bk_last_entry(c, id, BK_RECOVER, NULL, &last));
	CHECK(last == 2 && reads_text(s, "two"));
	EXPECT(BK_END, bk_read(s, -1, &item));
	EXPECT(BK_END, bk_read(s, 0, &item));
	bk_stream_close(s);
	EXPECT(BK_FENCED, append_text(a, "three", NULL));
	MUST(bk_wait(a, 3, 0, &at));
	EXPECT(BK_FENCED, bk_appender_close(a));

	MUST(bk_read_ledger(c, id, 2, 0, NULL, &s));
	CHECK(reads_text(s, "two"));
	bk_stream_close(s);
	MUST(bk_delete_ledger(c, id));
	EXPECT(BK_NOT_FOUND, bk_read_ledger(c, id, 0, 0, NULL, &s));
	EXPECT(BK_NOT_FOUND, bk_delete_ledger(c, id));
	CHECK(s == NULL);
	bk_disconnect(c);
}

static void
truncation(void)
{
	struct bk_connection *c = connect_with(NULL);
	struct bk_position at[3];
	const struct bk_item *item;
	struct bk_appender *a;
	struct bk_stream *s;

	EXPECT(BK_NOT_FOUND, bk_read_log(c, "log", NULL, 0, NULL, &s));
	MUST(bk_write_log(c, "log", 0, "roll-size 1", &a));
	for (int i = 0; i < 3; i++)
		MUST(append_text(a, (char[]){(char)('a' + i), '\0'}, &at[i]));
	at[0].entry++;
	MUST(bk_read_log(c, "log", &at[0], 0, NULL, &s));
	CHECK(reads_text(s, "b") && reads_text(s, "c"));
	EXPECT(BK_END, bk_read(s, -1, &item));
	bk_stream_close(s);
	EXPECT(BK_BUSY, bk_delete_ledger(c, at[0].ledger));
	EXPECT(BK_BUSY, bk_delete_log(c, "log"));
	EXPECT(BK_INVALID, bk_delete_ledger(c, -1));
	EXPECT(BK_INVALID, bk_delete_log(c, "no/name"));
	EXPECT(BK_INVALID, bk_submit(NULL, "x", 1, 0, NULL));
	EXPECT(BK_INVALID, bk_wait(NULL, 1, 0, NULL));
	EXPECT(BK_INVALID, bk_durable(NULL, NULL));
	EXPECT(BK_INVALID, bk_appender_fd(NULL, &(int){0}));
	MUST(bk_wait(a, 0, 0, &at[0]));
	CHECK(at[0].ledger == -1 && at[0].entry == -1);
	EXPECT(BK_INVALID, bk_truncate_log(c, "no/name", &at[2]));
	EXPECT(BK_INVALID, bk_truncate_log(c, "log", NULL));
	EXPECT(BK_NOT_FOUND,
	    bk_truncate_log(c, "log", &(struct bk_position){1 << 30, 0}));

	MUST(bk_truncate_log(c, "log", &at[2]));
	MUST(bk_truncate_log(c, "log", &at[1]));
	EXPECT(BK_TRUNCATED, bk_read_log(c, "log", &at[1], 0, NULL, &s));
	MUST(bk_read_log(c, "log", NULL, 0, NULL, &s));
	CHECK(reads_text(s, "c"));
	bk_stream_close(s);
	MUST(bk_read_log(c, "log", NULL, BK_FOLLOW | BK_FROM_END, NULL, &s));
	MUST(append_text(a, "d", NULL));
	CHECK(reads_text(s, "d"));
	MUST(bk_appender_close(a));
	MUST(bk_delete_log(c, "log"));
	/* The stream keeps the connection open. */
	bk_disconnect(c);
	CHECK(bk_read(s, -1, &item) != BK_OK);
	bk_stream_close(s);
}

/* Write and read 40 MB, driven only by the descriptors. */
static void
descriptors(void)
{
	enum { COUNT = 10000, SIZE = 4000 };
	struct bk_connection *c = connect_with(NULL);
	uint64_t submitted = 0, durable = 0, read = 0;
	const struct bk_item *item;
	char data[SIZE] = "";
	struct bk_appender *a;
	struct bk_stream *s;
	int fd, result;

	MUST(bk_write_log(c, "log", 0, "roll-size 7M", &a));
	MUST(bk_appender_fd(a, &fd));
	CHECK(!is_readable(fd, 0));
	while (durable < COUNT) {
		for (result = BK_OK; result == BK_OK && submitted < COUNT;) {
			memcpy(data, &submitted, sizeof(submitted));
			result = bk_submit(a, data, SIZE, 0, &submitted);
		}
		CHECK((result == BK_OK || result == BK_AGAIN) &&
		    is_readable(fd, -1));
		MUST(bk_durable(a, &durable));
	}
	CHECK(!is_readable(fd, 0));
	EXPECT(BK_INVALID, bk_wait(a, COUNT + 1, 0, NULL));
	MUST(bk_read_log(c, "log", NULL, BK_FOLLOW, NULL, &s));
	MUST(bk_stream_fd(s, &fd));
	for (; read < COUNT; read++) {
		struct bk_position at;

		CHECK(is_readable(fd, -1));
		MUST(bk_read(s, 0, &item));
		MUST(bk_wait(a, read + 1, 0, &at));
		CHECK(item->size == SIZE &&
		    memcmp(item->data, &read, sizeof(read)) == 0);
		CHECK(memcmp(&at, &item->position, sizeof(at)) == 0 &&
		    item->time_ms > 0);
	}
	CHECK(!is_readable(fd, 0));
	bk_stream_close(s);
	MUST(bk_appender_close(a));
	bk_disconnect(c);
}

static void
mistakes(void)
{
	static const char *const settings[] = {"no-such-setting 1",
	    "ack-quorum many", "ensemble 1\nack-quorum 2", "digest md4",
	    "seal missing", "password-file missing", "ensemble", "[section]"};
	struct bk_connection *c = connect_with(NULL), *other;
	char *large = calloc(1, 8 << 20);
	struct bk_appender *a, *second;
	struct bk_stream *s;

	for (size_t i = 0; i < sizeof(settings) / sizeof(*settings); i++) {
		EXPECT(BK_INVALID, bk_connect(settings[i], &other));
		EXPECT(BK_INVALID, bk_write_log(c, "log", 0, settings[i], &a));
		CHECK(other == NULL && a == NULL);
	}
	EXPECT(BK_INVALID, bk_connect("cluster ftp://x", &other));
	EXPECT(BK_INVALID, bk_connect("tls-ca /dev/null", &other));
	CHECK(strstr(bk_error(), "the setting tls-ca") != NULL);
	EXPECT(BK_INVALID, bk_write_log(c, "log", 0, "cluster local:x", &a));
	EXPECT(BK_INVALID, bk_write_log(c, "a/b", 0, NULL, &a));
	EXPECT(BK_INVALID, bk_write_log(c, NULL, 0, NULL, &a));
	EXPECT(BK_INVALID, bk_write_log(c, "log", BK_FOLLOW, NULL, &a));
	EXPECT(BK_INVALID, bk_write_log(NULL, "log", 0, NULL, &a));
	EXPECT(BK_INVALID, bk_read_ledger(c, -1, 0, 0, NULL, &s));
	EXPECT(BK_UNAVAILABLE, bk_write_log(c, "log", 0, "ensemble 9", &a));
	CHECK(strstr(bk_error(), "9 needed") != NULL);
	EXPECT(BK_NOT_FOUND, bk_read_log(c, "log", NULL, 0, NULL, &s));

	MUST(bk_write_log(c, "log", 0, NULL, &a));
	EXPECT(BK_BUSY, bk_write_log(c, "log", 0, NULL, &second));
	EXPECT(BK_INVALID, bk_append(a, large, 8 << 20, NULL));
	EXPECT(BK_INVALID, bk_append(a, NULL, 1, NULL));
	MUST(bk_append(a, large, 1 << 20, NULL));
	MUST(bk_appender_close(a));
	MUST(bk_appender_close(NULL));
	bk_disconnect(c);
	free(large);
}

/* The file "key" has the key of the log "secret", whose first line is "tool". */
static void
keys(void)
{
	struct bk_connection *plain = connect_with(NULL),
			     *sealed = connect_with("seal key");
	const struct bk_item *item;
	struct bk_appender *a;
	struct bk_stream *s;

	EXPECT(BK_DENIED, bk_write_log(plain, "secret", 0, NULL, &a));
	MUST(bk_read_log(plain, "secret", NULL, 0, NULL, &s));
	EXPECT(BK_DENIED, bk_read(s, -1, &item));
	bk_stream_close(s);
	MUST(bk_read_log(plain, "secret", NULL, 0, "seal key", &s));
	CHECK(reads_text(s, "tool"));
	bk_stream_close(s);
	MUST(bk_write_log(sealed, "secret", 0, NULL, &a));
	MUST(append_text(a, "library", NULL));
	MUST(bk_appender_close(a));
	bk_disconnect(plain);
	bk_disconnect(sealed);
}

/* The test stops the bookies at the first pause, and resumes them at the second. */
static void
outage(void)
{
	struct bk_connection *c, *patient = connect_with(NULL);
	struct bk_appender *a;
	struct bk_stream *s;
	uint64_t ticket;

	/* On a busy machine, the short timeout can expire before the outage. */
	while (bk_connect("timeout 2s", &c) != BK_OK)
		continue;
	while (bk_write_log(c, "log", 0, NULL, &a) != BK_OK ||
	    append_text(a, "before", NULL) != BK_OK)
		(void)bk_appender_close(a);
	pause_at("stored");
	EXPECT(BK_UNKNOWN, append_text(a, "during", NULL));
	EXPECT(BK_NOT_STORED, append_text(a, "after", NULL));
	EXPECT(BK_UNKNOWN, bk_durable(a, &ticket));
	CHECK(ticket == 1);
	MUST(bk_wait(a, 1, 0, NULL));
	EXPECT(BK_UNKNOWN, bk_appender_close(a));
	pause_at("failed");
	MUST(bk_write_log(patient, "log", 0, NULL, &a));
	MUST(bk_appender_close(a));
	MUST(bk_read_log(patient, "log", NULL, 0, NULL, &s));
	CHECK(reads_text(s, "before"));
	bk_stream_close(s);
	bk_disconnect(patient);
	bk_disconnect(c);
}

/* Do not call the library during the pause, with entries queued in both
 * directions. */
static void
stall(void)
{
	struct bk_connection *c = connect_with(NULL);
	struct bk_appender *a;
	struct bk_stream *s;
	char text[1024];

	MUST(bk_write_log(c, "log", 0, NULL, &a));
	MUST(bk_read_log(c, "log", NULL, BK_FOLLOW, NULL, &s));
	for (int i = 0; i < 10000; i++)
		MUST(bk_submit(a, text,
		    (size_t)snprintf(text, sizeof(text), "%01000d", i), -1,
		    NULL));
	pause_at("stalled");
	MUST(append_text(a, "last", NULL));
	for (int i = 0; i < 10000; i++) {
		(void)snprintf(text, sizeof(text), "%01000d", i);
		CHECK(reads_text(s, text));
	}
	CHECK(reads_text(s, "last"));
	bk_stream_close(s);
	MUST(bk_appender_close(a));
	bk_disconnect(c);
}

/* Print the entry ids and gaps of the log "log". */
static void
gaps(void)
{
	struct bk_connection *c = connect_with(NULL);
	const struct bk_item *item;
	struct bk_stream *s;
	int result;

	MUST(bk_read_log(c, "log", NULL, 0, NULL, &s));
	while ((result = bk_read(s, -1, &item)) == BK_OK || result == BK_LOST)
		if (result == BK_LOST)
			(void)puts("lost");
		else
			printf("%lld\n", (long long)item->position.entry);
	EXPECT(BK_END, result);
	bk_stream_close(s);
	bk_disconnect(c);
}

static _Atomic bool has_finished;

static void *
take_over_repeatedly(void *connection)
{
	struct bk_appender *a;

	for (int i = 0; i < 100; i++) {
		int result =
		    bk_write_log(connection, "log", BK_FENCE, NULL, &a);

		CHECK(result == BK_OK || result == BK_FENCED);
		(void)bk_appender_close(a);
	}
	has_finished = true;
	return (NULL);
}

static void
standbys(void)
{
	struct bk_connection *c = connect_with(NULL),
			     *rival = connect_with(NULL);
	struct bk_appender *a;
	pthread_t thread;
	int result;

	CHECK(pthread_create(&thread, NULL, take_over_repeatedly, rival) == 0);
	while (!has_finished) {
		if ((result = bk_write_log(c, "log", 0, NULL, &a)) != BK_OK)
			EXPECT(BK_BUSY, result);
		(void)bk_appender_close(a);
	}
	CHECK(pthread_join(thread, NULL) == 0);
	bk_disconnect(rival);
	bk_disconnect(c);
}

static void
check_moved(void)
{
	CHECK(strstr(bk_error(), "the cluster has moved to zk://") != NULL);
}

/* Keep handles of each kind open while the cluster moves. */
static void
move(void)
{
	struct bk_connection *c = connect_with(NULL), *second;
	struct bk_subscription *subscription;
	struct bk_stream *stream, *no_stream;
	const struct bk_item *item;
	const struct bk_job *job;
	struct bk_worker *worker;
	struct bk_appender *a;
	char *error;

	MUST(bk_write_log(c, "library", 0, NULL, &a));
	MUST(append_text(a, "one", NULL));
	MUST(bk_read_log(c, "library", NULL, BK_FOLLOW, NULL, &stream));
	CHECK(reads_text(stream, "one"));
	MUST(bk_subscribe(c, "quiet", "reader", 0, NULL, &subscription));
	MUST(bk_work(c, "quiet", "worker", 0, NULL, &worker));
	pause_at("open");
	EXPECT(BK_INVALID, bk_connect(NULL, &second));
	check_moved();
	CHECK((error = strdup(bk_error())) != NULL);
	EXPECT(BK_INVALID, bk_read(stream, -1, &item));
	check_moved();
	EXPECT(BK_INVALID, bk_receive(subscription, -1, &item));
	check_moved();
	EXPECT(BK_INVALID, bk_take(worker, -1, &job));
	check_moved();
	EXPECT(BK_INVALID,
	    bk_read_log(c, "library", NULL, 0, NULL, &no_stream));
	CHECK(strcmp(bk_error(), error) == 0);
	CHECK(append_text(a, "two", NULL) != BK_OK);
	check_moved();
	CHECK(bk_publish(c, "quiet", "x", 1, NULL) != BK_OK);
	check_moved();
	free(error);
	(void)bk_appender_close(a);
	(void)bk_worker_close(worker);
	(void)bk_subscription_close(subscription);
	bk_stream_close(stream);
	bk_disconnect(c);
}

/* The peer may only read. The argument is the id of a ledger outside any log. */
static void
rights(void)
{
	struct bk_connection *c = connect_with(NULL);
	int64_t id = strtoll(arguments[0], NULL, 10);

	EXPECT(BK_DENIED, bk_delete_ledger(c, id));
	EXPECT(BK_DENIED,
	    bk_truncate_log(c, "log", &(struct bk_position){id, 0}));
	EXPECT(BK_DENIED, bk_delete_log(c, "log"));
	bk_disconnect(c);
}

/* The argument is the id of a later ledger of the log kv. */
static void
manager(void)
{
	struct bk_connection *c = connect_with(NULL);
	const struct bk_position at = {strtoll(arguments[0], NULL, 10), 0};

	MUST(bk_truncate_log(c, "kv", &at));
	MUST(bk_delete_log(c, "kv2"));
	EXPECT(BK_DENIED, bk_delete_log(c, "app.db"));
	bk_disconnect(c);
}

int
main(int argc, char **argv)
{
	static const struct scenario scenarios[] = {{"ledger", ledger},
	    {"truncation", truncation}, {"descriptors", descriptors},
	    {"mistakes", mistakes}, {"keys", keys}, {"outage", outage},
	    {"stall", stall}, {"gaps", gaps}, {"standbys", standbys},
	    {"move", move}, {"rights", rights}, {"manager", manager}, {0}};

	(void)argc;
	return (run_scenario(scenarios, argv));
}
