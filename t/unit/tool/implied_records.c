/* implied_records.c - tests a splitter whose times and records the user has not asked for. */
#include "format/split/line_dater.h"
#include "t/lib/tap.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ISO "2021-03-09T14:05:07Z"
#define TRACE "Error\n  at a\n  at b\n"
#define YAML "name: a\ncreated: " ISO "\nitems:\n  - b\n"

static struct bk_framing_spec spec = {.delim = "\n",
    .delim_len = 1,
    .max = 9999,
    .line_time = true,
    .multiline = true,
    .suggests_container = true};
static struct bk_line_dater dater;
static struct bk_splitter *splitter;

static void
begin_file(void)
{
	bk_splitter_free(splitter);
	splitter = bk_splitter_new(&spec);
	bk_splitter_use_dater(splitter, &dater);
	bk_splitter_begin_file(splitter, 0);
}

static void
begin_run(bool is_implied, const char *stored)
{
	spec.implies_times = spec.implies_records = is_implied;
	dater = (struct bk_line_dater){0};
	begin_file();
	(void)bk_splitter_recall(splitter,
	    (struct bk_bytes){(const uint8_t *)stored, strlen(stored)}, true);
}

/* Return the number of lines in each entry. A bar precedes an entry that had to wait. */
static const char *
shape(const char *text)
{
	static char result[16];
	struct bk_split_entry cut;
	size_t n = 0, space;

	memcpy(bk_splitter_reserve(splitter, &space), text, strlen(text));
	bk_splitter_commit(splitter, strlen(text));
	for (;;) {
		while (bk_splitter_next(splitter, &cut) == BK_OK)
			if (n + 2 < sizeof(result))
				result[n++] = (char)('1' + cut.more_lines % 9);
		if (!bk_splitter_flush(splitter))
			break;
		result[n++] = '|';
	}
	result[n] = '\0';
	return (result);
}

static void
test_one_file(void)
{
	tap_case("a file with times keeps its stack traces whole");
	begin_run(true, "");
	is_str(shape("banner\n" ISO "\n" TRACE ISO "\n"), "14|1",
	    "at the start");
	begin_run(true, "");
	is_str(shape("ERROR " ISO "\n" TRACE "INFO " ISO "\n"), "4|1",
	    "in a field");

	tap_case("each line of a file without times is an entry at once");
	begin_run(true, "");
	is_str(shape(TRACE "{\n  \"time\": \"" ISO "\"\n}\n"), "111111",
	    "JSON");
	begin_run(true, "");
	is_str(shape(YAML), "1111", "one date in a field");
	begin_run(false, "");
	is_str(shape(YAML), "1|3", "explicit options take that date");

	tap_case("joining ends when the dates turn out to belong to messages");
	begin_run(true, "");
	is_str(shape("born " ISO "\ndied " ISO "\n"), "1|1", "two dates");
	for (int i = 0; i < BK_TIME_SAMPLE; i++)
		(void)shape("text\n");
	is_str(shape(TRACE), "111", "later lines");
}

static void
test_continuation(void)
{
	tap_case("a resumed run knows whether the file has shown a time");
	begin_run(true, ISO "\nError\n");
	is_str(shape("  at a\n  at b\n"), "|2", "inside a stack trace");
	begin_run(true, YAML);
	is_str(shape(TRACE), "111", "without times");
	begin_run(true, ISO "\n");
	bk_line_dater_suspend_records(&dater);
	is_str(shape(TRACE), "111", "with times in another file only");

	tap_case("the next file must show a time too");
	begin_run(true, ISO "\n");
	begin_file();
	is_str(shape(TRACE ISO "\n"), "3|1", "a rotation inside a stack trace");
	begin_file();
	is_str(shape(TRACE), "111", "no time");
	begin_run(false, ISO "\n");
	begin_file();
	is_str(shape(TRACE), "|3", "no time, with explicit options");
}

static void
test_advice(void)
{
	char text[4096] = ISO, said[1024] = "";
	FILE *messages = tmpfile();
	int saved = dup(STDERR_FILENO);

	tap_case("the advice names only options that the user can add");
	(void)dup2(fileno(messages), STDERR_FILENO);
	begin_run(true, "");
	memset(text + strlen(text), '\n', 2000);
	(void)shape(text);
	begin_run(true, "");
	(void)shape(ISO " stdout F text\n");
	(void)dup2(saved, STDERR_FILENO);
	ok(pread(fileno(messages), said, sizeof(said) - 1, 0) > 0, "warnings");
	ok(strstr(said, "give --plain") != NULL && strstr(said, "omit") == NULL,
	    "a long record");
	ok(strstr(said, "add --container") != NULL, "an envelope");
	(void)close(saved);
	(void)fclose(messages);
}

int
main(void)
{
	test_one_file();
	test_continuation();
	test_advice();
	bk_splitter_free(splitter);
	return (tap_done());
}
