/* forward.c - finds and executes a sibling program. PATH is not searched, because it may
 * lead to another release, or differ under sudo and cron. */
#include "bk-add/command/forward.h"

#include "base/log/log.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sysexits.h>
#include <unistd.h>

/* The variable that passes the process name on. */
#define PROCESS_NAME "BK_FORWARDED_BY"
#define PROCESS_NAME_SIZE 16

/* Find the running executable. A chroot may lack /proc. */
static bool
find_self(char path[PATH_MAX])
{
	/* NOLINTNEXTLINE(performance-no-int-to-ptr) */
	const char *invoked = (const char *)getauxval(AT_EXECFN);

	return (realpath("/proc/self/exe", path) != NULL ||
	    (invoked != NULL && realpath(invoked, path) != NULL));
}

void
forward(const char *program, char **argv)
{
	char self[PATH_MAX], path[PATH_MAX + NAME_MAX],
	    name[PROCESS_NAME_SIZE] = "";
	bool has_self = find_self(self);

	(void)snprintf(path, sizeof(path), "%.*s%s",
	    has_self ? (int)(basename(self) - self) : 0, self, program);
	(void)prctl(PR_GET_NAME, name);
	/* If the sibling is a copy of this program, it would be executed endlessly. */
	if (getenv(PROCESS_NAME) != NULL)
		errno = ELOOP;
	else if (has_self && setenv(PROCESS_NAME, name, 1) == 0)
		(void)execv(path, argv);
	bk_log(BK_LOG_ERROR,
	    "cannot run %s: %s; these options need %s in the directory of bk-add",
	    path, strerror(errno), program);
	exit(EX_OSERR);
}

bool
forward_accept(void)
{
	const char *name = getenv(PROCESS_NAME);

	if (name == NULL)
		return (false);
	(void)prctl(PR_SET_NAME, name);
	(void)unsetenv(PROCESS_NAME);
	return (true);
}
