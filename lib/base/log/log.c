/* log.c - formats log lines and writes them to standard error or a callback. */
#include "base/log/log.h"

#include "base/log/log_repeats.h"
#include "base/log/stderr.h"
#include "base/os/blocking.h"
#include "base/text/printable.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static struct {
	const char *program;
	enum bk_severity max;
	bool show_severity;
	bk_log_fn *fn;
	void *arg;
	bk_log_fn *_Atomic filter;
	void *filter_arg;
} state = {.program = "bk", .max = BK_LOG_WARNING};

static struct log_repeats
    *_Atomic repeats; /* NULL unless lines are summarized. */
static pthread_mutex_t repeats_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool has_counted; /* A summary is outstanding. */

void
bk_log_init(const char *program, enum bk_severity max, bool show_severity)
{
	state.program = program;
	state.max = max;
	state.show_severity = show_severity;
}

const char *
bk_log_program(void)
{
	return (state.program);
}

void
bk_log_level(enum bk_severity max)
{
	state.max = max;
}

bool
bk_log_shows(enum bk_severity severity)
{
	return (severity <= state.max);
}

void
bk_log_to(bk_log_fn *fn, void *arg)
{
	state.fn = fn;
	state.arg = arg;
}

void
bk_log_filter(bk_log_fn *fn, void *arg)
{
	if (fn != NULL)
		state.filter_arg = arg;
	state.filter = fn;
}

void
bk_log_to_stderr(enum bk_severity severity, const char *line)
{
	static const char *const word[] = {"",
	    "error: ", "warning: ", "info: ", "debug: "};
	char out[LOG_LINE_MAX + 128];
	int n;

	n = snprintf(out, sizeof(out), "%s: %s%s\n", state.program,
	    state.show_severity ? word[severity] : "", line);
	if (n < 0)
		return;
	if ((size_t)n >= sizeof(out)) {
		n = (int)sizeof(out) - 1;
		out[n - 1] = '\n';
	}
	bk_blocking_begin();
	bk_stderr_write(out, (size_t)n);
	bk_blocking_end();
}

/* Replace the "user:password" of each URI with "***", because a diagnostic
 * that quotes a refused URI may end up in a log that others can read. */
static void
hide_credentials(char *line)
{
	static const char mask[] = "***";
	const size_t len = sizeof(mask) - 1;
	char *at;

	while ((line = strstr(line, "://")) != NULL) {
		line += strlen("://");
		at = memrchr(line, '@', strcspn(line, "/ "));
		if (at == NULL || (size_t)(at - line) < len ||
		    memchr(line, ':', (size_t)(at - line)) == NULL)
			continue;
		memmove(line + len, at, strlen(at) + 1);
		memcpy(line, mask, len);
	}
}

void
bk_log_deliver(enum bk_severity severity, const char *line)
{
	if (state.fn != NULL)
		state.fn(state.arg, severity, line);
	else
		bk_log_to_stderr(severity, line);
}

static void
write_line(void *arg, enum bk_severity severity, const char *line)
{
	bk_log_fn *filter = state.filter;

	(void)arg;
	if (filter != NULL)
		filter(state.filter_arg, severity, line);
	else
		bk_log_deliver(severity, line);
}

static int64_t
seconds(void)
{
	struct timespec now = {0};

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (now.tv_sec);
}

static bool
is_admitted(enum bk_severity severity, const char *line)
{
	bool admitted;

	if (repeats == NULL ||
	    (severity != BK_LOG_ERROR && severity != BK_LOG_WARNING))
		return (true);
	(void)pthread_mutex_lock(&repeats_lock);
	if (!(admitted =
		    bk_log_repeats_admit(repeats, severity, line, seconds())))
		has_counted = true;
	(void)pthread_mutex_unlock(&repeats_lock);
	return (admitted);
}

static void
flush(bool all)
{
	if (!has_counted)
		return;
	(void)pthread_mutex_lock(&repeats_lock);
	has_counted = bk_log_repeats_flush(repeats, seconds(), all);
	(void)pthread_mutex_unlock(&repeats_lock);
}

static void
flush_all(void)
{
	flush(true);
}

void
bk_log_tick(void)
{
	flush(false);
}

void
bk_log_summarize(void)
{
	static struct log_repeats table;

	table.write = write_line;
	if (repeats == NULL && atexit(flush_all) == 0)
		repeats = &table;
}

void
bk_vlog(enum bk_severity severity, const char *fmt, va_list ap)
{
	char line[LOG_LINE_MAX + 1];
	int saved = errno;

	if (bk_log_shows(severity)) {
		(void)vsnprintf(line, sizeof(line), fmt, ap);
		bk_replace_controls(line);
		hide_credentials(line);
		if (is_admitted(severity, line))
			write_line(NULL, severity, line);
	}
	errno = saved;
}

void
bk_log(enum bk_severity severity, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	bk_vlog(severity, fmt, ap);
	va_end(ap);
}
