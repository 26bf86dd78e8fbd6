/* alarms.c - keeps the first warning or error that the product logs. */
#include "t/lib/alarms.h"

#include "base/log/log.h"

#include <bsd/string.h>
#include <stdatomic.h>

static bool is_collecting;
static atomic_flag has_first = ATOMIC_FLAG_INIT; /* Any thread may log. */
static char first[300];

bool
seed_is_faultless(uint64_t seed)
{
	return (seed % 11 == 9);
}

static void
collect(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg;
	if ((severity == BK_LOG_ERROR || severity == BK_LOG_WARNING) &&
	    !atomic_flag_test_and_set(&has_first))
		(void)strlcpy(first, line, sizeof(first));
}

void
alarms_begin(void)
{
	first[0] = '\0';
	atomic_flag_clear(&has_first);
	is_collecting = true;
	bk_log_level(BK_LOG_WARNING);
	bk_log_to(collect, NULL);
}

bool
alarms_are_collected(void)
{
	return (is_collecting);
}

const char *
alarms_end(void)
{
	is_collecting = false;
	bk_log_to(NULL, NULL);
	return (first);
}
