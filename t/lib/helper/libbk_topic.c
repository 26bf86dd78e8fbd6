/* libbk_topic SCENARIO [SETTINGS]: uses topics through libbk. */
#include "t/lib/helper/libbk.h"

static uint64_t
receive_text(struct bk_subscription *s, const char *text)
{
	const struct bk_item *item;

	MUST(bk_receive(s, -1, &item));
	CHECK(item->size == strlen(text) && strcmp(item->data, text) == 0);
	return (item->id);
}

static void
acknowledge(void)
{
	static char large[(1 << 20) + 1];
	struct bk_connection *c = connect_with(arguments[0]),
			     *other = connect_with(arguments[0]);
	struct bk_subscription *s, *second;
	struct bk_appender *appender;
	const struct bk_item *item;
	uint64_t id;
	int fd;

	EXPECT(BK_INVALID, bk_publish(c, "", "", 0, NULL));
	EXPECT(BK_INVALID, bk_write_topic(c, "news\r", NULL, &appender));
	CHECK(strstr(bk_error(), "carriage return") != NULL);
	EXPECT(BK_INVALID, bk_publish(c, "news", NULL, 1, NULL));
	CHECK(strcmp(bk_error(), "the data is NULL") == 0);
	EXPECT(BK_INVALID, bk_publish(c, "news", large, sizeof(large), NULL));
	CHECK(strstr(bk_error(), "1048577 bytes exceed") != NULL);
	EXPECT(BK_INVALID, bk_subscribe(c, "news", "", 0, NULL, &s));
	MUST(bk_subscribe(c, "news", "me", 0, NULL, &s));
	MUST(bk_subscription_fd(s, &fd));
	EXPECT(BK_AGAIN, bk_receive(s, 0, &item));
	MUST(bk_publish(c, "news", "one", 3, &id));
	MUST(bk_publish(c, "news", "two", 3, NULL));
	CHECK(is_readable(fd, -1) && receive_text(s, "one") == id);
	EXPECT(BK_INVALID, bk_acknowledge(s, id + 1));
	MUST(bk_acknowledge(s, id));
	MUST(bk_subscription_close(s));

	MUST(bk_subscribe(c, "news", "me", 0, NULL, &s));
	(void)receive_text(s, "two");
	EXPECT(BK_BUSY, bk_subscribe(other, "news", "me", 0, NULL, &second));
	MUST(bk_subscribe(other, "news", "me", BK_FENCE, NULL, &second));
	EXPECT(BK_FENCED, bk_receive(s, -1, &item));
	EXPECT(BK_FENCED, bk_subscription_close(s));
	(void)receive_text(second, "two");
	MUST(bk_subscription_close(second));
	MUST(bk_unsubscribe(c, "news", "me"));
	EXPECT(BK_NOT_FOUND, bk_unsubscribe(c, "news", "me"));
	bk_disconnect(c);
	bk_disconnect(other);
}

/* A handle ends in the same way whichever connection takes over or deletes its
 * subscription. */
static void
displace(void)
{
	struct bk_connection *c = connect_with(NULL);
	struct bk_subscription *s, *second;
	const struct bk_item *item;
	uint64_t id;

	MUST(bk_subscribe(c, "news", "me", 0, NULL, &s));
	MUST(bk_publish(c, "news", "one", 3, NULL));
	MUST(bk_publish(c, "news", "two", 3, NULL));
	MUST(bk_acknowledge(s, receive_text(s, "one")));
	id = receive_text(s, "two");
	EXPECT(BK_BUSY, bk_subscribe(c, "news", "me", 0, NULL, &second));
	MUST(bk_subscribe(c, "news", "me", BK_FENCE, NULL, &second));
	EXPECT(BK_FENCED, bk_receive(s, -1, &item));
	MUST(bk_acknowledge(s, id));
	EXPECT(BK_FENCED, bk_subscription_close(s));
	(void)receive_text(second, "two");

	MUST(bk_unsubscribe(c, "news", "me"));
	EXPECT(BK_NOT_FOUND, bk_receive(second, -1, &item));
	MUST(bk_subscribe(c, "news", "me", 0, NULL, &s));
	MUST(bk_subscription_close(second));
	MUST(bk_publish(c, "news", "three", 5, NULL));
	(void)receive_text(s, "three");
	MUST(bk_subscription_close(s));
	bk_disconnect(c);
}

/* Publish far more than the queues hold, and receive it only after the pause. A
 * second subscription must not suffer from that. */
static void
stall(void)
{
	enum { COUNT = 50000 };
	struct bk_connection *c = connect_with(NULL);
	struct bk_subscription *s, *lively;
	struct bk_appender *a;
	char text[256];

	MUST(bk_subscribe(c, "bulk", "me", 0, NULL, &s));
	MUST(bk_subscribe(c, "news", "me", 0, NULL, &lively));
	MUST(bk_write_topic(c, "bulk", NULL, &a));
	for (int i = 0; i < COUNT; i++)
		MUST(bk_submit(a, text,
		    (size_t)snprintf(text, sizeof(text), "%0200d", i), -1,
		    NULL));
	MUST(bk_appender_close(a));
	MUST(bk_publish(c, "news", "one", 3, NULL));
	(void)receive_text(lively, "one");
	pause_at("stalled");
	for (int i = 0; i < COUNT; i++) {
		(void)snprintf(text, sizeof(text), "%0200d", i);
		MUST(bk_acknowledge(s, receive_text(s, text)));
	}
	MUST(bk_subscription_close(s));
	MUST(bk_subscription_close(lively));
	bk_disconnect(c);
}

/* Keep one appender's queue full until another appender's message is durable. */
static void
fairness(void)
{
	struct bk_connection *c = connect_with(NULL);
	struct bk_appender *quiet, *busy;
	uint64_t ticket = 0;

	MUST(bk_write_topic(c, "t", "lossy", &quiet));
	MUST(bk_write_topic(c, "t", "lossy", &busy));
	for (int i = 0; ticket == 0 || bk_wait(quiet, ticket, 0, NULL) != BK_OK;
	     i++) {
		CHECK(i < 2000000);
		MUST(bk_submit(busy, "0123456789", 10, -1, NULL));
		if (i == 200000)
			MUST(bk_submit(quiet, "", 0, -1, &ticket));
	}
	MUST(bk_appender_close(quiet));
	MUST(bk_appender_close(busy));
	bk_disconnect(c);
}

/* Copy a message of the topic "in" to the topic "out". */
static void
relay(void)
{
	struct bk_connection *c = connect_with(arguments[0]);
	const struct bk_item *item;
	struct bk_subscription *s;

	MUST(bk_subscribe(c, "in", "me", 0, NULL, &s));
	MUST(bk_receive(s, -1, &item));
	MUST(bk_publish(c, "out", item->data, item->size, NULL));
	MUST(bk_subscription_close(s));
	bk_disconnect(c);
}

/* Print the ids and gaps of the topic "t", up to the message "last". */
static void
gaps(void)
{
	struct bk_connection *c = connect_with(NULL);
	const struct bk_item *item;
	struct bk_subscription *s;

	MUST(bk_subscribe(c, "t", "me", 0, NULL, &s));
	pause_at("subscribed");
	do {
		int result = bk_receive(s, -1, &item);

		CHECK(result == BK_OK || result == BK_LOST);
		if (result == BK_LOST)
			(void)puts("lost");
		else
			printf("%llu\n", (unsigned long long)item->id);
	} while (item == NULL || strncmp(item->data, "last", 4) != 0);
	MUST(bk_subscription_close(s));
	bk_disconnect(c);
}

int
main(int argc, char **argv)
{
	static const struct scenario scenarios[] = {{"acknowledge",
							acknowledge},
	    {"stall", stall}, {"relay", relay}, {"fairness", fairness},
	    {"gaps", gaps}, {"displace", displace}, {0}};

	(void)argc;
	return (run_scenario(scenarios, argv));
}
