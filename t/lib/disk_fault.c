/* disk_fault.c - a disk hook that counts calls and injects failures. */
#include "t/lib/disk_fault.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { OPS = DISK_REMOVE + 1 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int counts[OPS];
static struct disk_fault armed;
static bool is_armed;
static int seen;
static int failed;

static bool
ends_in(const char *path, const char *end)
{
	size_t n = strlen(path), m = strlen(end);

	return (n >= m && strcmp(path + n - m, end) == 0);
}

/* Return whether the call operates on the file that the fault selects. */
static bool
is_on_file(const struct disk_call *call)
{
	char link[32], path[PATH_MAX];
	ssize_t n;

	if (armed.file == NULL)
		return (true);
	if (call->path != NULL)
		return (ends_in(call->path, armed.file));
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", call->fd);
	n = readlink(link, path, sizeof(path) - 1);
	if (n == -1)
		return (false);
	path[n] = '\0';
	return (ends_in(path, armed.file));
}

/* Return whether this call must fail. The caller holds the lock. */
static bool
hits(const struct disk_call *call)
{
	if (!is_armed || call->op != armed.op || !is_on_file(call))
		return (false);
	if (seen++ < armed.skip || (armed.times != -1 && failed == armed.times))
		return (false);
	failed++;
	return (true);
}

/* Simulate a write that stores part of its data before it fails. */
static void
write_part(const struct disk_call *call)
{
	size_t len = armed.part < call->len ? armed.part : call->len;

	if (call->op == DISK_WRITE && len > 0)
		(void)!pwrite(call->fd, call->data, len, (off_t)call->offset);
}

static int
on_call(void *arg, const struct disk_call *call)
{
	int error = 0;

	(void)arg;
	(void)pthread_mutex_lock(&lock);
	counts[call->op]++;
	if (hits(call)) {
		write_part(call);
		error = armed.error;
	}
	(void)pthread_mutex_unlock(&lock);
	return (error);
}

void
disk_fault_watch(void)
{
	disk_set_hook(on_call, NULL);
}

void
disk_fault_arm(const struct disk_fault *fault)
{
	(void)pthread_mutex_lock(&lock);
	armed = *fault;
	is_armed = true;
	seen = failed = 0;
	(void)pthread_mutex_unlock(&lock);
}

void
disk_fault_disarm(void)
{
	(void)pthread_mutex_lock(&lock);
	is_armed = false;
	(void)pthread_mutex_unlock(&lock);
}

static int
locked(const int *value)
{
	int n;

	(void)pthread_mutex_lock(&lock);
	n = *value;
	(void)pthread_mutex_unlock(&lock);
	return (n);
}

int
disk_fault_seen(void)
{
	return (locked(&seen));
}

int
disk_fault_failed(void)
{
	return (locked(&failed));
}

int
disk_fault_count(enum disk_op op)
{
	return (locked(&counts[op]));
}
