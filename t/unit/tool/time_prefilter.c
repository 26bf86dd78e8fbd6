/* time_prefilter.c - tests that the prefilter passes every text that a built-in format accepts. */
#include "format/time/time_prefilter.h"

#include "format/time/time_syntax.h"
#include "t/lib/tap.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROUNDS 20000

static const char *const samples[] = {"2021-03-09T14:05:07Z", "20210309T140507",
    "2021/03/09 14:05:07", "Mar  9 2021 14:05:07", "Tue Mar 09 14:05:07 2021",
    "09/Mar/2021:14:05:07 +0100", "09-Mar-2021 14:05:07", "2021 Mar 9  4:05:07",
    "Mar 9, 2021 2:05:07 PM", "GIN] 2021/03/09 - 14:05:07", "9.3.2021 - 14:05",
    "# Time: 2021-03-09T14:05:07", "# Time: 210309  4:05:07",
    "I20210309 14:05:07", "W0309 14:05:07", "1615295107.5"};

/* Replace, insert or delete one byte. */
static void
mutate(char *text)
{
	static const char bytes[] = "0123456789   \t:.,-_/TtIax";
	char *at = text + (size_t)random() % strlen(text);
	long kind = random() % 3;

	if (kind == 0) {
		memmove(at, at + 1, strlen(at));
		return;
	}
	if (kind == 1)
		memmove(at + 1, at, strlen(at) + 1);
	*at = bytes[(size_t)random() % (sizeof(bytes) - 1)];
}

/* The time follows a bracket, where even a Unix time counts. */
static bool
passes(enum bk_time_syntax syntax, const char *line)
{
	unsigned possible = bk_time_possible_syntaxes(bk_text_bytes(line + 1));

	return ((possible & 1U << syntax) != 0 &&
	    bk_time_searchable_length(bk_text_bytes(line)) > 1);
}

static void
test_syntax(enum bk_time_syntax syntax)
{
	unsigned accepted = 0, missed = 0;

	for (size_t i = 0; i < ROUNDS; i++) {
		struct bk_time_context context = {};
		struct bk_written_time time;
		char line[64] = "[";

		(void)snprintf(line + 1, sizeof(line) - 1, "%s",
		    samples[i % (sizeof(samples) / sizeof(*samples))]);
		for (long n = random() % 3; n > 0; n--)
			mutate(line + 1);
		if (line[1] == ' ' ||
		    !bk_time_parse(syntax, bk_text_bytes(line + 1), &context,
			&time))
			continue;
		accepted++;
		missed += !passes(syntax, line);
	}
	ok(accepted > 0 && missed == 0, "%s: %u of %u times are missed",
	    bk_time_syntax_name(syntax), missed, accepted);
}

int
main(void)
{
	static const char *const others[] = {"took 12:05 minutes",
	    "10.0.0.1:8080 closed", "17/06/09 20:10:40 INFO",
	    "order 1615295107 of 20210309"};

	tap_case("each accepted time passes");
	for (enum bk_time_syntax s = BK_SYNTAX_NONE + 1; s < BK_SYNTAX_CUSTOM;
	     s++)
		if (s != BK_SYNTAX_LOG4J)
			test_syntax(s);
	tap_case("lines without a built-in time are ruled out");
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		ok(bk_time_searchable_length(bk_text_bytes(others[i])) == 0,
		    "%s", others[i]);
	return (tap_done());
}
