/*
 * log_repeats.h - decides which of many similar log lines are written. Private
 * to log.c, which serializes the calls.
 *
 * Lines are similar if they differ only in words that contain a digit, such as
 * ids, offsets and addresses. The first LOG_BURST similar lines are written.
 * Further ones are counted, and the latest is written with that count once per
 * LOG_PERIOD. A period without any starts the next burst.
 */
#ifndef BK_LOG_REPEATS_H
#define BK_LOG_REPEATS_H

#include "base/log/log.h"

#include <stdint.h>

#define LOG_LINE_MAX 1000
#define LOG_BURST 20
#define LOG_PERIOD INT64_C(60) /* In seconds, like all times here. */
#define LOG_KINDS 32

struct log_repeats {
	bk_log_fn *write; /* Receives the summaries. */
	void *arg;
	struct log_kind {
		uint64_t hash;
		int64_t seen,
		    written;      /* The times of the latest such events. */
		unsigned burst;   /* The lines written in this burst. */
		uint64_t pending; /* The lines counted since `written`. */
		enum bk_severity severity;
		char latest[LOG_LINE_MAX + 1];
	} kinds[LOG_KINDS];
};

/* Return true if the caller should write the line, or count it. */
bool bk_log_repeats_admit(struct log_repeats *r, enum bk_severity severity,
    const char *line, int64_t now);
/* Write the summaries that are due, or all of them. Return whether counted lines
 * remain. */
bool bk_log_repeats_flush(struct log_repeats *r, int64_t now, bool all);

#endif
