/* clock.c - reads the wall clock and the uptime. */
#include "base/os/clock.h"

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

static int64_t
kernel_ms(clockid_t id)
{
	struct timespec now = {0, 0};

	/* The raw system call writes two longs. Fall back to the C library on
	 * platforms where struct timespec has another layout. */
	if (sizeof(now.tv_sec) != sizeof(long) ||
	    syscall(SYS_clock_gettime, id, &now) != 0)
		(void)clock_gettime(id, &now);
	return ((int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000);
}

int64_t
bk_host_ms(void)
{
	return (kernel_ms(CLOCK_REALTIME));
}

int64_t
bk_uptime_ms(void)
{
	return (kernel_ms(CLOCK_BOOTTIME));
}
