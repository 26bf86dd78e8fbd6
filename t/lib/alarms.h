/* alarms.h - collects the warnings and errors of a random test's run. */
#ifndef T_ALARMS_H
#define T_ALARMS_H

#include <stdint.h>

/* Return whether a run with this seed has no fault, and so must raise no alarm.
 * These are 9, 20, 31 and so on. t/lib/python/alarms.py has the same rule. */
bool seed_is_faultless(uint64_t seed);

/* Collect the alarms instead of printing them. */
void alarms_begin(void);
bool alarms_are_collected(void);
/* Stop collecting, and return the first alarm, or "". */
const char *alarms_end(void);

#endif
