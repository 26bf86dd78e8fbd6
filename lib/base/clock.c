/* clock.c - reads the wall clock. */
#include "base/clock.h"

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int64_t
bk_wall_ms(void)
{
	struct timespec now = {0, 0};

	(void)clock_gettime(CLOCK_REALTIME, &now);
	return ((int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000);
}

int64_t
bk_host_ms(void)
{
	struct timespec now = {0, 0};

	/* The raw system call writes two longs. Fall back to the C library on
	 * platforms where struct timespec has another layout. */
	if (sizeof(now.tv_sec) != sizeof(long) ||
	    syscall(SYS_clock_gettime, CLOCK_REALTIME, &now) != 0)
		return (bk_wall_ms());
	return ((int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000);
}
