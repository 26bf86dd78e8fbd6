/* libbk.h - what the programs that test the public library have in common. */
#ifndef T_HELPER_LIBBK_H
#define T_HELPER_LIBBK_H

#include "api/bk.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(condition) check((condition), #condition, __LINE__)
#define EXPECT(result, call) expect((result), (call), #call, __LINE__)
#define MUST(call) EXPECT(BK_OK, call)

struct scenario {
	const char *name;
	void (*run)(void);
};

/* The arguments after the scenario's name. */
static char **arguments;

static inline void
check(bool condition, const char *text, int line)
{
	if (condition)
		return;
	printf("line %d: %s is false; last error: %s\n", line, text,
	    bk_error());
	exit(1);
}

/* Return whether an error text agrees with its result, and names no option. */
static inline bool
describes(const char *text, int result)
{
	return (*text != '\0' && strstr(text, " --") == NULL &&
	    (strstr(text, "may or may not") != NULL) ==
		(result == BK_UNKNOWN) &&
	    (strstr(text, "is not stored") != NULL) ==
		(result == BK_NOT_STORED));
}

static inline void
expect(int wanted, int got, const char *text, int line)
{
	if (got == wanted && (got == BK_OK || describes(bk_error(), got)))
		return;
	printf("line %d: %s: expected '%s', got '%s': %s\n", line, text,
	    bk_strerror(wanted), bk_strerror(got), bk_error());
	exit(1);
}

static inline struct bk_connection *
connect_with(const char *settings)
{
	struct bk_connection *c;

	MUST(bk_connect(settings, &c));
	return (c);
}

static inline bool
is_readable(int fd, int timeout_ms)
{
	return (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1,
		    timeout_ms) == 1);
}

static inline int
append_text(struct bk_appender *a, const char *text, struct bk_position *at)
{
	return (bk_append(a, text, strlen(text), at));
}

static inline bool
reads_text(struct bk_stream *s, const char *text)
{
	const struct bk_item *item;

	return (bk_read(s, -1, &item) == BK_OK && item->size == strlen(text) &&
	    strcmp(item->data, text) == 0);
}

/* Store more entries in the log than a stream reads ahead. */
static inline void
fill_log(struct bk_connection *c, const char *name)
{
	static int data[16384];
	struct bk_appender *a;
	unsigned seed = 1;

	MUST(bk_write_log(c, name, 0, NULL, &a));
	for (int n = 0; n < 512; n++) {
		for (size_t i = 0; i < sizeof(data) / sizeof(*data); i++)
			data[i] = rand_r(&seed);
		MUST(bk_submit(a, data, sizeof(data), -1, NULL));
	}
	MUST(bk_appender_close(a));
}

/* Print `step`, and wait until the test has sent a line to standard input. */
static inline void
pause_at(const char *step)
{
	char line[16];

	CHECK(puts(step) != EOF && fflush(stdout) == 0 &&
	    fgets(line, sizeof(line), stdin) != NULL);
}

static inline int
run_scenario(const struct scenario *s, char **argv)
{
	while (s->name != NULL &&
	    (argv[1] == NULL || strcmp(s->name, argv[1]) != 0))
		s++;
	CHECK(s->name != NULL);
	arguments = argv + 2;
	s->run();
	return (0);
}

#endif
