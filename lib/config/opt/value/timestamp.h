/*
 * timestamp.h - parses a point in time as people type it, such as "10m",
 * "yesterday 03:00" or "2026-12-24T03:00:00Z". bk-read(1) lists the forms.
 */
#ifndef BK_TIMESTAMP_H
#define BK_TIMESTAMP_H

#include <stdint.h>

/* Set *ms to the Unix time that `text` specifies, rounded down to milliseconds.
 * Relative forms count from now_ms, and a time without a zone is local. A date without
 * a year that lies over two days ahead is in last year. A local time is refused if TZ
 * names no zone.
 * Returns 0, or -1 with a thread-local reason in *why, to print after the value. */
int bk_parse_timestamp(const char *text, int64_t now_ms, int64_t *ms,
    const char **why);
/* Parse the end of a period that begins at `since`, which may be NULL. A date without a
 * year is in last year only if `since` is, and the period does not span New Year. */
int bk_parse_until(const char *text, const char *since, int64_t now_ms,
    int64_t *ms, const char **why);
/* Parse a time for which something is scheduled. A duration counts ahead, and a time
 * of day, a weekday or a date without a year means its next occurrence. */
int bk_parse_upcoming(const char *text, int64_t now_ms, int64_t *ms,
    const char **why);

/* Return whether `text` is a time of day without a day, such as "03:00". */
bool bk_timestamp_is_time_of_day(const char *text);

#endif
