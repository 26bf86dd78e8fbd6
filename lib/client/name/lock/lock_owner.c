/*
 * lock_owner.c - identifies the process that owns a writer lock, and proves
 * that it has died.
 *
 * A lock owner string is "host pid scope start-time nonce". A pid and a start
 * time identify a process only within one boot of one kernel, one pid namespace
 * and one time namespace. The scope is a hash of these three. Nothing is known
 * about a process in another scope, whatever its host name: an earlier boot of
 * this machine looks exactly like a running clone of it. The lock of such a
 * process ends with its metadata store session.
 *
 * A stored owner may also have the form "host pid boot-id start-time pid-namespace
 * nonce", which has no scope.
 */
#include "client/name/named_log.h"

#include "base/os/proc.h"

#include <bsd/string.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* With this length, the longest owner string fits the stored limit of 127. */
#define SCOPE_LEN 20
#define UNKNOWN_SCOPE "-"

struct self {
	char host[HOST_NAME_MAX + 1];
	char boot[BK_BOOT_ID_LEN + 1];
	unsigned long long pid_namespace;
	char scope[SCOPE_LEN + 1];
	struct bk_process process;
};

/* Return the inode number of a namespace, or 0 if it is unknown. */
static unsigned long long
namespace_id(const char *path)
{
	struct stat st;

	return (stat(path, &st) == 0 ? (unsigned long long)st.st_ino : 0);
}

/* Describe this process. Return false if its scope cannot be determined. */
static bool
describe_self(struct self *us)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];
	char text[128];

	*us = (struct self){.scope = UNKNOWN_SCOPE,
	    .pid_namespace = namespace_id("/proc/self/ns/pid")};
	if (gethostname(us->host, sizeof(us->host)) != 0 || *us->host == '\0')
		(void)strlcpy(us->host, "-", sizeof(us->host));
	/* The kernel allows any byte in a host name, but the field does not. */
	for (char *p = us->host; *p != '\0'; p++)
		if ((unsigned char)*p <= ' ' || *p == 0x7f)
			*p = '?';
	if (us->pid_namespace == 0 || !bk_proc_stat(0, &us->process) ||
	    !bk_boot_id(us->boot))
		return (false);
	(void)snprintf(text, sizeof(text), "%s %llu %llu", us->boot,
	    us->pid_namespace, namespace_id("/proc/self/ns/time"));
	(void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)text,
	    strlen(text), NULL, 0);
	(void)sodium_bin2hex(us->scope, sizeof(us->scope), hash, SCOPE_LEN / 2);
	return (true);
}

void
bk_lock_owner_self(uint64_t nonce, char out[BK_LOCK_OWNER_SIZE])
{
	struct self us;
	char text[256];

	/* On failure the scope is unknown, and matches no other scope. */
	(void)describe_self(&us);
	(void)snprintf(text, sizeof(text), "%s %ld %s %llu %016llx", us.host,
	    (long)getpid(), us.scope, us.process.start,
	    (unsigned long long)nonce);
	(void)strlcpy(out, text, BK_LOCK_OWNER_SIZE);
}

void
bk_lock_owner_text(const char *lock_owner, char out[BK_LOCK_OWNER_TEXT])
{
	char host[HOST_NAME_MAX + 1];
	long pid;

	if (sscanf(lock_owner, "%64s %ld", host, &pid) == 2)
		(void)snprintf(out, BK_LOCK_OWNER_TEXT, "process %ld on %s",
		    pid, host);
	else
		(void)strlcpy(out, lock_owner, BK_LOCK_OWNER_TEXT);
}

bool
bk_lock_owner_running(const char *lock_owner)
{
	char host[HOST_NAME_MAX + 1], scope[BK_BOOT_ID_LEN + 1];
	unsigned long long start;
	struct bk_process now;
	struct self us;
	long pid;

	if (sscanf(lock_owner, "%64s %ld %36s %llu", host, &pid, scope,
		&start) != 4 ||
	    pid <= 0 || pid > INT_MAX || !describe_self(&us) ||
	    strcmp(host, us.host) != 0 || strcmp(scope, us.scope) != 0)
		return (false);
	/* A signal stops a process in state T, and a debugger in state t. */
	return (us.process.id == getpid() && bk_proc_stat((pid_t)pid, &now) &&
	    now.start == start && strchr("TtZ", now.state) == NULL);
}

bool
bk_lock_owner_dead(const char *lock_owner)
{
	char host[HOST_NAME_MAX + 1], scope[BK_BOOT_ID_LEN + 1];
	unsigned long long start, pid_namespace = 0;
	struct bk_process now;
	struct self us;
	bool same_scope;
	long pid;

	/* Machines that were resumed from one memory snapshot share a scope, so
	 * the host name must match as well. */
	if (sscanf(lock_owner, "%64s %ld %36s %llu %llu", host, &pid, scope,
		&start, &pid_namespace) < 4 ||
	    pid <= 0 || pid > INT_MAX || !describe_self(&us) ||
	    strcmp(host, us.host) != 0)
		return (false);
	same_scope = strcmp(scope, us.scope) == 0;
	if (!same_scope &&
	    (strcmp(scope, us.boot) != 0 || pid_namespace != us.pid_namespace))
		return (false);
	/* Unlike /proc, kill(2) also finds the processes that hidepid hides. */
	if (kill((pid_t)pid, 0) != 0 && errno == ESRCH)
		return (true);
	/* If /proc belongs to another pid namespace, it shows this process
	 * under another pid. A start time without a scope is not comparable,
	 * because its time namespace is unknown. */
	return (us.process.id == getpid() && bk_proc_stat((pid_t)pid, &now) &&
	    (now.state == 'Z' || (same_scope && now.start != start)));
}
