/*
 * count_unzip.c - a library that simulates $PROCESSORS processors, and appends a line to the
 * file $UNZIP_FILE for each zstd frame that is decompressed. The line has the size of the
 * text, the number of worker threads that are decompressing, and the peak memory in kB.
 * The second number includes the caller, and is 0 if the caller is the main thread.
 *
 * With $UNZIP_MEET, those threads each wait up to 20 ms in a call, until that many have been
 * in one at once. The numbers then do not depend on the real processors.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>
#include <zstd.h>

#define MEET_MS 20

static long
setting(const char *name)
{
	const char *value = getenv(name);

	return (value != NULL ? strtol(value, NULL, 10) : 0);
}

int
sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set)
{
	(void)pid;
	CPU_ZERO_S(size, set);
	for (long i = setting("PROCESSORS"); i-- > 0;)
		CPU_SET_S((size_t)i, size, set);
	return (0);
}

/* Returns how many threads were in this function when the caller entered it. */
static int
meet(void)
{
	static atomic_int busy;
	static atomic_bool have_met;
	int n = ++busy;

	if (n >= setting("UNZIP_MEET"))
		have_met = true;
	for (int i = 0; i < MEET_MS && !have_met; i++)
		(void)usleep(1000);
	busy--;
	return (n);
}

size_t
ZSTD_decompressDCtx(ZSTD_DCtx *dctx, void *dst, size_t dstCapacity,
    const void *src, size_t srcSize)
{
	typeof(ZSTD_decompressDCtx) *real;
	const char *path = getenv("UNZIP_FILE");
	struct rusage usage;
	int fd;

	if (path == NULL || getrusage(RUSAGE_SELF, &usage) != 0 ||
	    (fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666)) <
		0)
		abort();
	(void)dprintf(fd, "%zu %d %ld\n", dstCapacity,
	    gettid() != getpid() ? meet() : 0, usage.ru_maxrss);
	(void)close(fd);
	*(void **)&real = dlsym(RTLD_NEXT, "ZSTD_decompressDCtx");
	return (real(dctx, dst, dstCapacity, src, srcSize));
}
