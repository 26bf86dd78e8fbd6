/*
 * lock_owner.c - identifies the process that owns a writer lock, and detects
 * that it has died.
 *
 * A pid can be reused, so the identity also includes the boot id, the pid
 * namespace and the start time of the process. An owner on another host is
 * never considered dead.
 */
#include "client/name/named_log.h"

#include <bsd/string.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BOOT_ID_FILE "/proc/sys/kernel/random/boot_id"
#define BOOT_ID_LEN 36
#define START_TIME_FIELD 22 /* field of /proc/PID/stat; see proc(5) */

struct lock_owner {
	char host[33];
	long pid;
	unsigned long long pid_namespace;
	char boot[BOOT_ID_LEN + 1];
	unsigned long long start;
};

static int
boot_id(char out[BOOT_ID_LEN + 1])
{
	FILE *f = fopen(BOOT_ID_FILE, "re");
	size_t n;

	if (f == NULL)
		return (-1);
	n = fread(out, 1, BOOT_ID_LEN, f);
	(void)fclose(f);
	out[n] = '\0';
	return (n == BOOT_ID_LEN ? 0 : -1);
}

/* Get the start time of a process in ticks since boot. Return 0 or -1. */
static int
start_time(long pid, unsigned long long *start)
{
	char path[64], line[1024], *p;
	FILE *f;
	size_t n;
	int field;

	(void)snprintf(path, sizeof(path), "/proc/%ld/stat", pid);
	if ((f = fopen(path, "re")) == NULL)
		return (-1);
	n = fread(line, 1, sizeof(line) - 1, f);
	(void)fclose(f);
	line[n] = '\0';
	/* Field 2 is the command name in parentheses, and may contain any byte.
	 * Count the fields from the last ')'. */
	if ((p = strrchr(line, ')')) == NULL)
		return (-1);
	for (field = 2; field < START_TIME_FIELD; field++)
		if ((p = strchr(p + 1, ' ')) == NULL)
			return (-1);
	*start = strtoull(p + 1, NULL, 10);
	return (0);
}

/* Return the inode number of this process's pid namespace, or 0 if unknown. */
static unsigned long long
pid_namespace(void)
{
	struct stat st;

	return (stat("/proc/self/ns/pid", &st) == 0 ?
		(unsigned long long)st.st_ino :
		0);
}

static int
self(struct lock_owner *owner)
{
	memset(owner, 0, sizeof(*owner));
	if (gethostname(owner->host, sizeof(owner->host) - 1) != 0 ||
	    owner->host[0] == '\0')
		(void)strlcpy(owner->host, "localhost", sizeof(owner->host));
	owner->pid = (long)getpid();
	owner->pid_namespace = pid_namespace();
	if (boot_id(owner->boot) != 0)
		(void)strlcpy(owner->boot, "-", sizeof(owner->boot));
	return (start_time(owner->pid, &owner->start));
}

void
bk_lock_owner_self(uint64_t nonce, char out[128])
{
	struct lock_owner owner;

	/* On failure, the process's start time is recorded as 0. */
	(void)self(&owner);
	(void)snprintf(out, 128, "%s %ld %s %llu %llu %016llx", owner.host,
	    owner.pid, owner.boot, owner.start, owner.pid_namespace,
	    (unsigned long long)nonce);
}

void
bk_lock_owner_text(const char *lock_owner, char out[BK_LOCK_OWNER_TEXT])
{
	struct lock_owner owner;

	if (sscanf(lock_owner, "%32s %ld", owner.host, &owner.pid) == 2)
		(void)snprintf(out, BK_LOCK_OWNER_TEXT, "process %ld on %s",
		    owner.pid, owner.host);
	else
		(void)strlcpy(out, lock_owner, BK_LOCK_OWNER_TEXT);
}

bool
bk_lock_owner_dead(const char *lock_owner)
{
	struct lock_owner us, them;
	unsigned long long start;

	memset(&them, 0, sizeof(them));
	if (sscanf(lock_owner, "%32s %ld %36s %llu %llu", them.host, &them.pid,
		them.boot, &them.start, &them.pid_namespace) != 5 ||
	    self(&us) != 0 || strcmp(us.host, them.host) != 0 || them.pid <= 0)
		return (false);
	if (strcmp(us.boot, them.boot) != 0)
		return (strlen(them.boot) == BOOT_ID_LEN &&
		    strlen(us.boot) == BOOT_ID_LEN);
	if (them.pid_namespace != us.pid_namespace)
		return (false);
	if (kill((pid_t)them.pid, 0) != 0 && errno == ESRCH)
		return (true);
	return (start_time(them.pid, &start) == 0 && start != them.start);
}
