/*
 * detach.c - separates a local daemon from the client that has spawned it.
 *
 * The spawned process forks the daemon, waits until the daemon is ready or has
 * exited, reports the outcome, and exits. The daemon is therefore not a child of
 * the client and cannot become its zombie.
 */
#include "daemon/process/detach.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "connect/local.h"

#include <bsd/unistd.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

static bool is_on_demand;

/* The write fails if the client has already exited. */
[[noreturn]] static void
report(int status)
{
	uint8_t byte = (uint8_t)status;

	_exit(write(BK_LOCAL_READY_FD, &byte, 1) == 1 ? EX_OK : EX_IOERR);
}

/* Return 0 when the daemon is ready, or a nonzero exit status if it exits
 * first. */
static int
await_daemon(pid_t pid, int ready)
{
	int status;
	char byte;

	if (read(ready, &byte, 1) == 1)
		return (0);
	if (waitpid(pid, &status, 0) == -1 || !WIFEXITED(status) ||
	    WEXITSTATUS(status) == 0)
		return (EX_OSERR);
	return (WEXITSTATUS(status));
}

void
bk_daemon_detach_local(void)
{
	const char *home = getenv(BK_LOCAL_HOME);
	int ends[2];
	pid_t pid;

	if (home == NULL)
		return;
	closefrom(BK_LOCAL_READY_FD + 1);
	(void)umask(077);
	/* The daemon binds its socket before it creates any directory. */
	if (chdir("/") == -1 || bk_dir_make(home, NULL) == -1 ||
	    pipe(ends) == -1 || (pid = fork()) == -1) {
		bk_log(BK_LOG_ERROR, "%s: cannot start: %s", home,
		    strerror(errno));
		report(EX_OSERR);
	}
	if (pid != 0) {
		(void)close(ends[1]);
		report(await_daemon(pid, ends[0]));
	}
	if (dup2(ends[1], BK_LOCAL_READY_FD) == -1)
		_exit(EX_OSERR);
	closefrom(BK_LOCAL_READY_FD + 1);
	(void)unsetenv(BK_LOCAL_HOME);
	is_on_demand = true;
}

bool
bk_daemon_is_on_demand(void)
{
	return (is_on_demand);
}
