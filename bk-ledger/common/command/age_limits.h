/* age_limits.h - the option --age-limits of the commands that bring back old entries. */
#ifndef LEDGER_AGE_LIMITS_H
#define LEDGER_AGE_LIMITS_H

#include <stdint.h>

/* Return whether the option's value, which may be NULL, is "drop". Exit if it is invalid. */
bool age_limits_are_dropped(const char *value);
/* Say how to set the dropped limit `age_ms` of a log again. */
void age_limits_report_drop(const char *name, int64_t age_ms);

#endif
