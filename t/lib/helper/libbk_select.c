/*
 * libbk_select prints the items of a stream of libbk, and exits with its result.
 *
 *	libbk_select read|follow|pause LOG|LEDGER SETTINGS
 *	libbk_select list [PATTERN]
 *	libbk_select starts
 *
 * "follow" and "pause" wait for the test after they have opened the stream. Like
 * "read", they take the settings of the connection from $CONNECTION_SETTINGS.
 */
#include "t/lib/helper/libbk.h"

#include <ctype.h>

static void
print_warning(void *arg, const char *line)
{
	(void)fprintf(arg, "%s\n", line);
}

/* Print the stream that a call with this result has opened, up to the item "end". */
static void
print_items(struct bk_connection *c, int result, struct bk_stream *s,
    int timeout_ms)
{
	const struct bk_item *item;

	while (result == BK_OK &&
	    (result = bk_read(s, timeout_ms, &item)) == BK_OK)
		if (puts(item->data) == EOF || strcmp(item->data, "end") == 0)
			result = BK_END;
	if (result != BK_END)
		print_warning(stderr, bk_error());
	bk_stream_close(s);
	bk_disconnect(c);
	exit(result == BK_END ? 0 : result);
}

static void
print_entries(unsigned flags, bool pauses)
{
	struct bk_connection *c = connect_with(getenv("CONNECTION_SETTINGS"));
	const char *name = arguments[0], *settings = arguments[1];
	struct bk_stream *s;
	int result = isdigit((unsigned char)*name) ?
	    bk_read_ledger(c, strtoll(name, NULL, 10), 0, flags, settings, &s) :
	    bk_read_log(c, name, NULL, flags, settings, &s);

	if (pauses)
		pause_at("open");
	print_items(c, result, s, -1);
}

static void
read_at_once(void)
{
	print_entries(0, false);
}

static void
read_later(void)
{
	print_entries(0, true);
}

static void
follow(void)
{
	print_entries(BK_FOLLOW, true);
}

static void
list(void)
{
	struct bk_connection *c = connect_with(NULL);
	struct bk_stream *s;
	int result = bk_list_logs(c, arguments[0], &s);

	print_items(c, result, s, 0);
}

/* Combine the settings with the other ways to choose a start. */
static void
starts(void)
{
	struct bk_connection *c = connect_with(NULL);
	const struct bk_item *item;
	struct bk_appender *a;
	struct bk_position at;
	struct bk_stream *s;

	MUST(bk_write_log(c, "log", 0, NULL, &a));
	MUST(append_text(a, "a", NULL));
	MUST(append_text(a, "b", &at));
	EXPECT(BK_INVALID,
	    bk_read_ledger(c, at.ledger, 1, BK_RECOVER, "last 1", &s));
	EXPECT(BK_INVALID, bk_read_log(c, "log", &at, 0, "last 1", &s));
	EXPECT(BK_INVALID,
	    bk_read_log(c, "log", NULL, BK_FROM_END, "last 1", &s));
	EXPECT(BK_INVALID, bk_last_entry(c, at.ledger, 0, "last 1", NULL));
	EXPECT(BK_INVALID, bk_list_logs(NULL, NULL, &s));
	MUST(bk_appender_close(a));
	MUST(bk_read_log(c, "log", &at, 0, "since 2020-01-01", &s));
	CHECK(reads_text(s, "b"));
	bk_stream_close(s);
	MUST(bk_read_log(c, "log", &at, 0, "since +1d", &s));
	EXPECT(BK_END, bk_read(s, -1, &item));
	bk_stream_close(s);
	MUST(bk_read_log(c, "log", NULL, BK_FROM_END, "since 1d", &s));
	EXPECT(BK_END, bk_read(s, -1, &item));
	bk_stream_close(s);
	bk_disconnect(c);
}

int
main(int argc, char **argv)
{
	static const struct scenario scenarios[] = {{"read", read_at_once},
	    {"pause", read_later}, {"follow", follow}, {"list", list},
	    {"starts", starts}, {0}};

	(void)argc;
	bk_set_logger(print_warning, stderr);
	return (run_scenario(scenarios, argv));
}
