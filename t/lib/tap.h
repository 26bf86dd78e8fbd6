/*
 * tap.h - test cases and assertions for unit tests, reported in TAP.
 *
 * tap_case() starts a test case, which lasts until the next tap_case() or
 * tap_done(). A case passes if it makes at least one assertion and all of its
 * assertions hold. A failed assertion prints its file, line and description.
 *
 *	static void
 *	test_successor(void)
 *	{
 *		tap_case("successor() returns the next number");
 *		is_int(successor(7), 8, "the successor of %d", 7);
 *	}
 *
 *	int
 *	main(void)
 *	{
 *		test_successor();
 *		return (tap_done());
 *	}
 */
#ifndef TAP_H
#define TAP_H

#include <inttypes.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* Each assertion ends with a printf-style description and returns whether it
 * holds. */
#define ok(cond, ...) tap_ok(__FILE__, __LINE__, (cond), __VA_ARGS__)
#define is_int(got, want, ...) \
	tap_is_int(__FILE__, __LINE__, (int64_t)(got), (int64_t)(want), \
	    __VA_ARGS__)
#define is_str(got, want, ...) \
	tap_is_str(__FILE__, __LINE__, (got), (want), __VA_ARGS__)
#define is_mem(got, ngot, want, nwant, ...) \
	tap_is_mem(__FILE__, __LINE__, (got), (ngot), (want), (nwant), \
	    __VA_ARGS__)

static int tap_count;  /* Test cases started. */
static int tap_failed; /* Assertions that failed, in all cases. */

static struct {
	char name[256];
	long assertions;
	/* The "not ok" line of this test case has been printed. */
	bool failed;
} tap_current;

static inline void
tap_end_case(void)
{
	if (tap_count == 0 || tap_current.failed)
		return;
	if (tap_current.assertions > 0) {
		printf("ok %d - %s\n", tap_count, tap_current.name);
		return;
	}
	tap_failed++;
	printf("not ok %d - %s\n# the case made no assertion\n", tap_count,
	    tap_current.name);
}

/* Start a test case. Its name says what is checked. */
static inline void __attribute__((format(printf, 1, 2)))
tap_case(const char *fmt, ...)
{
	va_list ap;

	tap_end_case();
	memset(&tap_current, 0, sizeof(tap_current));
	va_start(ap, fmt);
	vsnprintf(tap_current.name, sizeof(tap_current.name), fmt, ap);
	va_end(ap);
	tap_count++;
	/* This line identifies the case if the program crashes or hangs. */
	printf("running: %s\n", tap_current.name);
	fflush(stdout);
}

static inline bool __attribute__((format(printf, 4, 0)))
tap_assert(const char *file, int line, bool holds, const char *fmt, va_list ap)
{
	if (tap_count == 0) {
		tap_case("every assertion follows a tap_case()");
		holds = false;
	}
	tap_current.assertions++;
	if (holds)
		return (true);
	if (!tap_current.failed)
		printf("not ok %d - %s\n", tap_count, tap_current.name);
	tap_current.failed = true;
	tap_failed++;
	printf("# %s:%d: ", file, line);
	vprintf(fmt, ap);
	putchar('\n');
	fflush(stdout);
	return (false);
}

static inline bool __attribute__((format(printf, 4, 5)))
tap_ok(const char *file, int line, bool cond, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	tap_assert(file, line, cond, fmt, ap);
	va_end(ap);
	return cond;
}

static inline bool __attribute__((format(printf, 5, 6)))
tap_is_int(const char *file, int line, int64_t got, int64_t want,
    const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!tap_assert(file, line, got == want, fmt, ap))
		printf("# got  %" PRId64 "\n# want %" PRId64 "\n", got, want);
	va_end(ap);
	return got == want;
}

static inline bool __attribute__((format(printf, 5, 6)))
tap_is_str(const char *file, int line, const char *got, const char *want,
    const char *fmt, ...)
{
	va_list ap;
	bool same = got == want;

	if (got != NULL && want != NULL)
		same = strcmp(got, want) == 0;
	va_start(ap, fmt);
	if (!tap_assert(file, line, same, fmt, ap))
		printf("# got  \"%s\"\n# want \"%s\"\n",
		    got != NULL ? got : "(null)",
		    want != NULL ? want : "(null)");
	va_end(ap);
	return same;
}

static inline void
tap_hex(const char *label, const void *data, size_t len)
{
	const uint8_t *bytes = data;

	printf("# %s %zu bytes:", label, len);
	for (size_t i = 0; i < len; i++)
		printf("%s%02x", i % 4 == 0 ? " " : "", bytes[i]);
	putchar('\n');
}

static inline bool __attribute__((format(printf, 7, 8)))
tap_is_mem(const char *file, int line, const void *got, size_t ngot,
    const void *want, size_t nwant, const char *fmt, ...)
{
	va_list ap;
	bool same = ngot == nwant;

	if (same && ngot > 0)
		same = memcmp(got, want, ngot) == 0;
	va_start(ap, fmt);
	if (!tap_assert(file, line, same, fmt, ap)) {
		tap_hex("got ", got, ngot);
		tap_hex("want", want, nwant);
	}
	va_end(ap);
	return same;
}

/*
 * Print the TAP plan line. Return the exit status for the program: 0 if all
 * test cases passed, and 1 otherwise.
 */
static inline int
tap_done(void)
{
	tap_end_case();
	printf("1..%d\n", tap_count);
	return tap_failed > 0;
}

#endif
