/*
 * process_metrics.c - reads process metrics from getrusage() and /proc/self.
 * Metrics that cannot be read are omitted.
 */
#include "daemon/process/process_metrics.h"

#include "base/os/proc.h"
#include "env/env.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static int64_t
to_ns(struct timeval t)
{
	return (t.tv_sec * BK_SECOND + t.tv_usec * INT64_C(1000));
}

static void
put_time(struct bk_metrics *m)
{
	struct rusage u;

	if (getrusage(RUSAGE_SELF, &u) == 0)
		bk_metrics_time_counter(m, "cpu_seconds",
		    "Processor time, user and system.",
		    to_ns(u.ru_utime) + to_ns(u.ru_stime));
}

static void
put_memory(struct bk_metrics *m)
{
	FILE *f = fopen("/proc/self/statm", "re");
	uint64_t all, resident, page = (uint64_t)sysconf(_SC_PAGESIZE);

	if (f == NULL)
		return;
	if (fscanf(f, "%" SCNu64 " %" SCNu64, &all, &resident) == 2) {
		bk_metrics_gauge(m, "virtual_memory_bytes",
		    "Virtual memory size.", all * page);
		bk_metrics_gauge(m, "resident_memory_bytes",
		    "Resident memory size.", resident * page);
	}
	(void)fclose(f);
}

static void
put_descriptors(struct bk_metrics *m)
{
	DIR *d = opendir("/proc/self/fd");
	const struct dirent *e;
	struct rlimit limit;
	uint64_t n = 0;

	if (d == NULL || getrlimit(RLIMIT_NOFILE, &limit) == -1)
		goto out;
	while ((e = readdir(d)) != NULL)
		n += e->d_name[0] != '.';
	bk_metrics_gauge(m, "open_fds", "Open file descriptors.", n - 1);
	bk_metrics_gauge(m, "max_fds", "Limit on open file descriptors.",
	    limit.rlim_cur);
out:
	if (d != NULL)
		(void)closedir(d);
}

/* Return the start time of the process in seconds since the epoch, or 0 if it
 * is unknown. The result is cached, so that it does not change when the system
 * clock is adjusted. */
static uint64_t
start_time(void)
{
	static uint64_t at;
	struct timespec wall, up;
	struct bk_process self;

	if (at == 0 && clock_gettime(CLOCK_REALTIME, &wall) == 0 &&
	    clock_gettime(CLOCK_BOOTTIME, &up) == 0 && bk_proc_stat(0, &self))
		at = (uint64_t)(wall.tv_sec - up.tv_sec) +
		    self.start / (uint64_t)sysconf(_SC_CLK_TCK);
	return (at);
}

void
bk_process_metrics(struct bk_metrics *m)
{
	bk_metrics_prefix(m, "process");
	put_time(m);
	put_memory(m);
	put_descriptors(m);
	bk_metrics_gauge(m, "start_time_seconds",
	    "Start time in seconds since the Unix epoch.", start_time());
}
