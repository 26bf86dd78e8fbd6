/*
 * log.h - logging for all programs, one line per event.
 *
 * Library code calls bk_log(), and the program chooses where the line goes. By
 * default it goes to standard error, as "program: severity: text" in daemons
 * and as "program: text" in tools. The text starts with the affected object:
 * "ledger 7: bookie 10.0.0.3:3181: connection refused".
 */
#ifndef BK_LOG_H
#define BK_LOG_H

#include <stdarg.h>

enum bk_severity {
	BK_LOG_NOTICE, /* Output that the user requested; always shown. */
	BK_LOG_ERROR,
	BK_LOG_WARNING,
	BK_LOG_INFO,  /* Shown by daemons, and by tools with -v. */
	BK_LOG_DEBUG, /* Shown by daemons with -v, and by tools with -vv. */
};

/* A callback that receives one complete log line. The line has at most 1000
 * bytes and no control characters. */
typedef void bk_log_fn(void *arg, enum bk_severity severity, const char *line);

/* Set the program name and the most verbose severity that is logged. With
 * show_severity, each line includes its severity. The name is not copied. */
void bk_log_init(const char *program, enum bk_severity max, bool show_severity);

/* Return the program name that was passed to bk_log_init(). */
const char *bk_log_program(void);

/* Change the most verbose severity that is logged. */
void bk_log_level(enum bk_severity max);

/* Return whether a line of this severity would be logged. */
bool bk_log_shows(enum bk_severity severity);

/* Send lines to fn instead of standard error. NULL restores the default. */
void bk_log_to(bk_log_fn *fn, void *arg);
/* Write a line as the default does. A callback may pass lines on to this. */
void bk_log_to_stderr(enum bk_severity severity, const char *line);

/* Pass lines to fn before they reach their destination. NULL removes the filter. */
void bk_log_filter(bk_log_fn *fn, void *arg);
/* Send a line to its destination. A filter calls this for the lines that it keeps. */
void bk_log_deliver(enum bk_severity severity, const char *line);

/* From now on, replace floods of similar errors and warnings by summaries; see
 * log_repeats.h. Services call this. The event loop calls bk_log_tick(), which
 * writes the summaries that are due. The others are written at exit. */
void bk_log_summarize(void);
void bk_log_tick(void);

/* Log one line. Preserves errno and may be called from any thread. */
void bk_log(enum bk_severity severity, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void bk_vlog(enum bk_severity severity, const char *fmt, va_list ap)
    __attribute__((format(printf, 2, 0)));

#endif
