/*
 * report_limit.h - limits corruption reports to one per location per minute.
 * Without it, every read of a corrupt location would log an error.
 */
#ifndef BOOKIE_REPORT_LIMIT_H
#define BOOKIE_REPORT_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

struct report_limit;

/* Create a rate limiter for corruption reports. Return NULL if memory runs
 * out. */
struct report_limit *report_limit_new(void);
void report_limit_free(struct report_limit *n);
/* Return whether corruption at a location should be logged now, and if so
 * remember the time. `a` and `b` are any two numbers that identify the
 * location. Any thread may call this. */
bool report_limit_allow(struct report_limit *n, uint64_t a, uint64_t b);

#endif
