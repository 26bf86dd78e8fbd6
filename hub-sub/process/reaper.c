/*
 * reaper.c - the two helper processes of hub-sub, and the socket to the reaper.
 *
 * The reaper process passes the requests that it reads to groups.c, which
 * terminates the process groups.
 */
#include "hub-sub/process/reaper.h"

#include "hub-sub/process/groups.h"
#include "loop/core/loop.h"

#include <bsd/unistd.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The process names. They differ from "hub-sub", so that killing hub-sub by name
 * does not signal the helpers. */
#define REAPER_TITLE "bk-reap"
#define RELAY_TITLE "bk-sig"

struct packet {
	enum reaper_request request;
	pid_t group;
	pid_t sender;
};

/* The functions below run in the helper processes. */

static void
read_requests(struct groups *s)
{
	struct packet p;
	ssize_t n;

	/* Keep reading after ECONNRESET. That error only means that hub-sub
	 * exited without reading all reports; its last requests are still in
	 * the socket. */
	while ((n = recv(s->fd, &p, sizeof(p), MSG_DONTWAIT)) > 0 ||
	    (n == -1 && errno == ECONNRESET)) {
		if (n != (ssize_t)sizeof(p))
			continue;
		if (p.request == REAPER_SIGNAL)
			groups_signal(s, p.group);
		else if (p.group > 1)
			groups_serve(s, p.request, p.group, p.sender);
	}
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return;
	groups_end_all(s);
}

/* Set the process name of a helper process to `title`. Close its descriptors,
 * except for the socket `fd`, which becomes standard input. */
static void
become_helper(const char *title, int fd)
{
	size_t len = strlen(program_invocation_name);

	(void)prctl(PR_SET_NAME, title);
	memset(program_invocation_name, 0, len);
	(void)snprintf(program_invocation_name, len + 1, "%s", title);
	(void)dup2(fd, STDIN_FILENO);
	closefrom(STDIN_FILENO + 1);
}

[[noreturn]] static void
run_reaper(int fd, uint64_t mark)
{
	struct groups s = {.fd = STDIN_FILENO,
	    .session = getsid(0),
	    .mark = mark};

	(void)setsid();
	become_helper(REAPER_TITLE, fd);
	while (s.fd != -1 || s.due != 0) {
		struct pollfd p = {.fd = s.fd, .events = POLLIN};
		int64_t now = bk_clock_now();

		if (s.due != 0 && now >= s.due)
			groups_check(&s, now);
		else if (poll(&p, 1,
			     s.due == 0 ? -1 :
					  (int)((s.due - now) / BK_MS + 1)) > 0)
			read_requests(&s);
	}
	_exit(0);
}

/* Report to the reaper each signal that the process group of hub-sub receives.
 * The relay dies with hub-sub, because it would otherwise keep the reaper's
 * socket open. */
[[noreturn]] static void
run_relay(int fd, pid_t parent)
{
	const struct reaper r = {.fd = STDIN_FILENO};
	siginfo_t info;
	sigset_t all;

	(void)sigfillset(&all);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	become_helper(RELAY_TITLE, fd);
	while (getppid() == parent) {
		int signo = sigwaitinfo(&all, &info);

		/* Do not relay SIGTTIN or SIGTTOU. They would stop the
		 * commands, and command.c would wrongly conclude that the
		 * commands want the terminal. Also do not relay a SIGTSTP from
		 * hub-sub itself, which hub-sub sends only after a command has
		 * already stopped. */
		if (signo != -1 && signo != SIGTTIN && signo != SIGTTOU &&
		    (signo != SIGTSTP || info.si_pid != parent))
			reaper_send(&r, REAPER_SIGNAL, signo);
	}
	_exit(0);
}

/* The functions below run in the hub-sub process itself, not in its helper
 * processes. */

/* Fork the helpers, which keep all signals blocked. `peer` is the reaper's end
 * of the socket. Return 0, or -1 with errno. */
static int
fork_helpers(struct reaper *r, int peer)
{
	pid_t self = getpid();
	sigset_t all, before;

	(void)sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, &before);
	if ((r->pid = fork()) == 0)
		run_reaper(peer, r->mark);
	if (r->pid != -1 && (r->relay = fork()) == 0)
		run_relay(r->fd, self);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return (r->relay > 0 ? 0 : -1);
}

int
reaper_start(struct reaper *r)
{
	int ends[2], error, result;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == -1)
		return (-1);
	r->mark = UINT64_C(1) << 32 | randombytes_random();
	/* Move the socket above descriptor 2. If standard error is closed, the
	 * socket could otherwise receive the diagnostics. */
	r->fd = fcntl(ends[0], F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	result = r->fd != -1 ? fork_helpers(r, ends[1]) : -1;
	error = errno;
	(void)close(ends[0]);
	(void)close(ends[1]);
	if (result == -1)
		reaper_stop(r);
	errno = error;
	return (result);
}

static void
await_exit(pid_t pid)
{
	while (pid > 0 && waitpid(pid, NULL, 0) == -1 && errno == EINTR)
		continue;
}

void
reaper_stop(struct reaper *r)
{
	if (r->pid == 0)
		return;
	(void)close(r->fd);
	if (r->relay > 0)
		(void)kill(r->relay, SIGKILL);
	await_exit(r->relay);
	await_exit(r->pid);
	r->pid = r->relay = 0;
}

void
reaper_forget(struct reaper *r, pid_t pid)
{
	if (r->pid == pid)
		r->pid = -1;
	if (r->relay == pid)
		r->relay = -1;
}

void
reaper_register(const struct reaper *r, pid_t group)
{
	struct rlimit limit;

	/* Mark the command through its soft RLIMIT_LOCKS. If the hard limit is
	 * finite, this fails and the command stays unmarked. */
	if (getrlimit(RLIMIT_LOCKS, &limit) == 0) {
		limit.rlim_cur = r->mark << MARK_GROUP_BITS | (uint64_t)group;
		(void)setrlimit(RLIMIT_LOCKS, &limit);
	}
	reaper_send(r, REAPER_STARTED, group);
}

void
reaper_send(const struct reaper *r, enum reaper_request request, pid_t group)
{
	const struct packet p = {request, group, getpid()};

	while (send(r->fd, &p, sizeof(p), MSG_NOSIGNAL) == -1 && errno == EINTR)
		continue;
}

pid_t
reaper_receive(const struct reaper *r)
{
	pid_t group;
	ssize_t n = recv(r->fd, &group, sizeof(group), MSG_DONTWAIT);

	if (n == (ssize_t)sizeof(group))
		return (group);
	return (n == -1 && (errno == EAGAIN || errno == EINTR) ? 0 : -1);
}
