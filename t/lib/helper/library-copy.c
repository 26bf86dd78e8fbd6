/*
 * library-copy.c - copies lines to and from a cluster through libbk's public
 * interface.
 *
 *	library-copy create [SETTINGS]	write a new ledger, and print its id
 *	library-copy abandon [SETTINGS]	the same, but leave the ledger open
 *	library-copy recover ID [SETTINGS]	recover a ledger, and print it
 *	library-copy write NAME	append to a named log
 *	library-copy publish TOPIC
 *	library-copy receive TOPIC SUBSCRIBER COUNT
 *	library-copy join TOPIC SETTINGS	open and close a worker
 *
 * After a failure, the exit status is the library's result.
 */
#include "api/bk.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct bk_connection *cluster;

static void
check(int result)
{
	if (result != BK_OK)
		errx(result, "%s", bk_error());
}

static void
print_item(const struct bk_item *item)
{
	(void)fwrite(item->data, 1, item->size, stdout);
	(void)putchar('\n');
}

/* Submit the lines of standard input, and wait until they are durable. */
static void
append_lines(struct bk_appender *appender)
{
	char *line = NULL;
	size_t capacity = 0;
	ssize_t size;
	uint64_t ticket = 0;

	while ((size = getline(&line, &capacity, stdin)) > 0)
		check(bk_submit(appender, line,
		    (size_t)size - (line[size - 1] == '\n'), -1, &ticket));
	free(line);
	check(bk_wait(appender, ticket, -1, NULL));
}

static void
create(const char *settings, bool abandon)
{
	struct bk_appender *appender;
	int64_t ledger;

	check(bk_create_ledger(cluster, settings, &ledger, &appender));
	append_lines(appender);
	printf("%" PRId64 "\n", ledger);
	if (abandon)
		_Exit(fflush(stdout) != 0);
	check(bk_appender_close(appender));
}

static void
recover(int64_t ledger, const char *settings)
{
	struct bk_stream *stream;
	const struct bk_item *item;
	int result;

	check(
	    bk_read_ledger(cluster, ledger, 0, BK_RECOVER, settings, &stream));
	while ((result = bk_read(stream, -1, &item)) == BK_OK)
		print_item(item);
	if (result != BK_END)
		check(result);
	bk_stream_close(stream);
}

static void
write_log(const char *name)
{
	struct bk_appender *appender;

	check(bk_write_log(cluster, name, 0, NULL, &appender));
	append_lines(appender);
	check(bk_appender_close(appender));
}

static void
publish(const char *topic)
{
	struct bk_appender *appender;

	check(bk_write_topic(cluster, topic, NULL, &appender));
	append_lines(appender);
	check(bk_appender_close(appender));
}

static void
receive(const char *topic, const char *subscriber, int count)
{
	struct bk_subscription *subscription;
	const struct bk_item *item;

	check(bk_subscribe(cluster, topic, subscriber, 0, NULL, &subscription));
	while (count-- > 0) {
		check(bk_receive(subscription, -1, &item));
		print_item(item);
		check(bk_acknowledge(subscription, item->id));
	}
	check(bk_subscription_close(subscription));
}

static void
join(const char *topic, const char *settings)
{
	struct bk_connection *c;
	struct bk_worker *worker;

	check(bk_connect(settings, &c));
	check(bk_work(c, topic, "workers", 0, NULL, &worker));
	check(bk_worker_close(worker));
	bk_disconnect(c);
}

int
main(int argc, char **argv)
{
	const char *command = argc > 1 ? argv[1] : "";

	check(bk_connect(NULL, &cluster));
	if (strcmp(command, "create") == 0 || strcmp(command, "abandon") == 0)
		create(argv[2], strcmp(command, "abandon") == 0);
	else if (strcmp(command, "recover") == 0 && argc >= 3)
		recover(atoll(argv[2]), argv[3]);
	else if (strcmp(command, "write") == 0 && argc == 3)
		write_log(argv[2]);
	else if (strcmp(command, "publish") == 0 && argc == 3)
		publish(argv[2]);
	else if (strcmp(command, "receive") == 0 && argc == 5)
		receive(argv[2], argv[3], atoi(argv[4]));
	else if (strcmp(command, "join") == 0 && argc == 4)
		join(argv[2], argv[3]);
	else
		errx(64, "invalid command line");
	bk_disconnect(cluster);
	return (fflush(stdout) != 0);
}
