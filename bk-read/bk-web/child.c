/*
 * child.c - forks and executes bk-read or bk-ledger, without a shell.
 *
 * posix_spawn() cannot make a child end with its parent. bk-web has only one thread, so the child
 * may call any function.
 */
#include "bk-read/bk-web/child.h"

#include "base/file/path.h"
#include "base/log/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sysexits.h>
#include <unistd.h>

/* The programs beside bk-web belong to its release. Without /proc, search PATH. */
static void
execute(char *const *argv)
{
	char self[PATH_MAX] = "", path[2 * PATH_MAX];

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) == -1)
		self[0] = '\0';
	(void)snprintf(path, sizeof(path), "%.*s%s",
	    (int)(bk_base_name(self) - self), self, argv[0]);
	(void)execvp(path, argv);
	bk_log(BK_LOG_ERROR, "cannot run %s: %s", path, strerror(errno));
}

/* In its own session, the child has no terminal, and gets its signals only from bk-web. */
[[noreturn]] static void
become_child(const struct query *q, pid_t parent, int output, int errors)
{
	sigset_t none;
	int null = open("/dev/null", O_RDONLY | O_CLOEXEC);

	for (int signo = 1; signo < NSIG; signo++)
		(void)signal(signo, SIG_DFL);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, nullptr);
	(void)setsid();
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent || dup2(null, STDIN_FILENO) == -1 ||
	    dup2(output, STDOUT_FILENO) == -1 ||
	    dup2(errors, STDERR_FILENO) == -1 ||
	    (q->is_utc && setenv("TZ", "UTC", true) == -1))
		_exit(EX_OSERR);
	(void)unsetenv("NOTIFY_SOCKET");
	execute(q->argv);
	_exit(EX_UNAVAILABLE);
}

/* Until the child has reset them, bk-web's signal handlers would notify bk-web's loop. */
static pid_t
fork_child(const struct query *q, int output, int errors)
{
	sigset_t all, old;
	pid_t parent = getpid(), pid;

	(void)sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, &old);
	if ((pid = fork()) == 0)
		become_child(q, parent, output, errors);
	(void)sigprocmask(SIG_SETMASK, &old, nullptr);
	return (pid);
}

static void
close_pipe(int (*ends)[2])
{
	int saved = errno;

	for (int i = 0; i < 2; i++)
		if ((*ends)[i] != -1)
			(void)close((*ends)[i]);
	errno = saved;
}

static bool
open_pipe(int ends[2])
{
	return (pipe2(ends, O_CLOEXEC) == 0 &&
	    fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0);
}

int
child_start(struct child *c, const struct query *q)
{
	[[gnu::cleanup(close_pipe)]] int output[2] = {-1, -1};
	[[gnu::cleanup(close_pipe)]] int errors[2] = {-1, -1};

	if (!open_pipe(output) || !open_pipe(errors) ||
	    (c->pid = fork_child(q, output[1], errors[1])) == -1)
		return (-1);
	c->output = output[0];
	c->errors = errors[0];
	output[0] = errors[0] = -1;
	return (0);
}
