/*
 * command.c - supervises the running commands.
 *
 * A command has its own process group, so it is in the background of the
 * terminal. If it tries to read the terminal, for example for a password, the
 * kernel stops it. hub-sub then makes it the foreground group until it exits.
 */
#include "hub-sub/jobs/command.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/opt.h"
#include "hub-sub/process/reply_file.h"
#include "loop/listen/listen.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

/* How often to check whether the terminal is free for a waiting command. */
#define TERMINAL_INTERVAL (200 * BK_MS)
/* If commands are still running this long after SIGINT, hub-sub tells the
 * user. */
#define NOTICE_DELAY (300 * BK_MS)
/* The time to kill a command that has timed out, to store the outcome, and to exit. */
#define STOP_MARGIN (15 * BK_SECOND)

struct commands {
	struct session *session;
	const struct options *o;
	struct bk_loop *loop;
	struct reaper *reaper;
	void (*ended)(struct command *c, const char *reply);
	TAILQ_HEAD(command_list, command) running;
	struct bk_signal *child, *interrupt;
	struct bk_fd *reports; /* watches the reaper's socket */
	int terminal;          /* the controlling terminal, or -1 */
	/* The process id of the command that is in the foreground of the
	 * terminal, or 0. */
	pid_t borrower;
	pid_t borrowing_group; /* the process group of `borrower` */
	struct bk_timer *terminal_timer, *notice_timer, *collect_timer;
	int scratch[2];   /* see reply_file_read() */
	bool interrupted; /* SIGINT has arrived */
};

/* The functions below let a command use the terminal, by making it the
 * foreground process group. */

static bool
in_foreground(const struct commands *all)
{
	return (all->terminal != -1 && tcgetpgrp(all->terminal) == getpgrp());
}

/* Give the terminal to the first command that is waiting for it, by making that
 * command's process group the foreground group. */
static void
lend_terminal(void *arg)
{
	struct commands *all = arg;
	struct command *c;

	TAILQ_FOREACH(c, &all->running, next) {
		pid_t group;

		if (!c->wants_terminal)
			continue;
		/* Look up the command's current process group, because it may
		 * have left the group in which it started. */
		group = getpgid(c->pid);
		if (!in_foreground(all) ||
		    tcsetpgrp(all->terminal, group) == -1) {
			bk_timer_set(all->terminal_timer, TERMINAL_INTERVAL);
			return;
		}
		all->borrower = c->pid;
		all->borrowing_group = group;
		c->wants_terminal = false;
		(void)kill(-group, SIGCONT);
	}
}

/* Make hub-sub the foreground group again. Return false, and do nothing, if the
 * command `c` is not the foreground group. */
static bool
reclaim_terminal(struct commands *all, const struct command *c)
{
	sigset_t set, before;

	if (all->borrower != c->pid)
		return (false);
	all->borrower = 0;
	if (tcgetpgrp(all->terminal) != all->borrowing_group)
		return (false);
	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGTTOU);
	(void)sigprocmask(SIG_BLOCK, &set, &before);
	(void)tcsetpgrp(all->terminal, getpgrp());
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return (true);
}

/* Handle a command that a signal has stopped. If the user has suspended it from
 * the terminal, suspend hub-sub too, so that the shell regains the terminal. */
static void
on_stopped(struct commands *all, struct command *c, int signo)
{
	if (signo == SIGTSTP && reclaim_terminal(all, c)) {
		(void)kill(0, SIGTSTP);
	} else if (signo != SIGTTIN && signo != SIGTTOU) {
		/* Continue a command that SIGTSTP has stopped while hub-sub
		 * keeps running. That happens if the signal was forwarded from
		 * hub-sub's process group and that group is orphaned, because
		 * SIGTSTP does not stop an orphaned group. */
		if (signo == SIGTSTP)
			(void)kill(-c->group, SIGCONT);
		return;
	}
	c->wants_terminal = true;
	lend_terminal(all);
}

static void
report_waiting(void *arg)
{
	const struct commands *all = arg;

	if (!TAILQ_EMPTY(&all->running))
		bk_log(BK_LOG_WARNING,
		    "waiting for the running commands to finish; press Ctrl-C "
		    "again to terminate them");
}

static void
on_interrupt(void *arg, int signo)
{
	struct commands *all = arg;

	(void)signo;
	if (!all->interrupted && in_foreground(all))
		bk_timer_set(all->notice_timer, NOTICE_DELAY);
	all->interrupted = true;
}

/* The functions below handle the end of a command. */

static void
forget(struct command *c)
{
	TAILQ_REMOVE(&c->all->running, c, next);
	bk_timer_free(c->timer);
	reply_file_free(c->reply);
}

int
command_exit_status(const struct command *c)
{
	if (c->timed_out)
		return (BK_EXIT_TIMED_OUT);
	return (WIFEXITED(c->status) ? WEXITSTATUS(c->status) :
				       128 + WTERMSIG(c->status));
}

void
command_describe(const struct command *c, char *text, size_t size)
{
	char limit[32];

	bk_print_time(limit, sizeof(limit), c->all->o->timeout);
	if (c->timed_out)
		(void)snprintf(text, size, "timed out after %s", limit);
	else if (WIFEXITED(c->status))
		(void)snprintf(text, size, "exit status %d",
		    WEXITSTATUS(c->status));
	else
		(void)snprintf(text, size, "killed by signal %d",
		    WTERMSIG(c->status));
}

static void
report_if_ended(struct command *c)
{
	char text[REPLY_MAX + 1];
	const char *reply = "";

	if (!c->exited || c->terminating)
		return;
	if (command_exit_status(c) != 0)
		reply = reply_file_read(c->reply, c->all->scratch, text);
	forget(c);
	spawn_release(c->group, c->all->reaper);
	c->all->ended(c, reply[0] != '\0' ? reply : NULL);
}

/* Collect a command's exit status. Return false if it is still running. */
static bool
collect(struct command *c)
{
	struct commands *all = c->all;

	if (c->exited ||
	    waitpid(c->pid, &c->status, WNOHANG | WUNTRACED) != c->pid)
		return (c->exited);
	if (WIFSTOPPED(c->status)) {
		on_stopped(all, c, WSTOPSIG(c->status));
		return (false);
	}
	c->exited = true;
	c->wants_terminal = false;
	/* If Ctrl-C killed a command that was in the terminal's foreground,
	 * hub-sub did not get the signal. Send SIGINT to hub-sub's process
	 * group too. */
	if (reclaim_terminal(all, c) && WIFSIGNALED(c->status) &&
	    WTERMSIG(c->status) == SIGINT)
		(void)kill(0, SIGINT);
	return (true);
}

/* Return whether `pid` is a command or the leader of a command's group. */
static bool
is_command(const struct commands *all, pid_t pid)
{
	const struct command *c;

	TAILQ_FOREACH(c, &all->running, next)
		if (c->group == pid || (!c->exited && c->pid == pid))
			return (true);
	return (false);
}

/* Process 1 inherits the processes whose parents have exited, and must reap them.
 * The loop stops at a command, whose own SIGCHLD causes another call. */
static void
reap_orphans(struct commands *all)
{
	for (;;) {
		siginfo_t child = {0};

		if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) ==
			-1 ||
		    child.si_pid == 0 || is_command(all, child.si_pid))
			return;
		(void)waitpid(child.si_pid, NULL, 0);
		reaper_forget(all->reaper, child.si_pid);
	}
}

/* A command that starts during this call waits for its own SIGCHLD. Otherwise a long
 * queue of quick commands would keep the event loop from running. */
static void
collect_all(void *arg)
{
	struct commands *all = arg;
	const struct command *last = TAILQ_LAST(&all->running, command_list);
	struct command *c, *next;

	for (c = TAILQ_FIRST(&all->running); c != NULL; c = next) {
		next = c == last ? NULL : TAILQ_NEXT(c, next);
		if (collect(c))
			report_if_ended(c);
	}
	if (getpid() == 1)
		reap_orphans(all);
}

/* The loop calls this once for each signal, but one round collects all commands. */
static void
on_child(void *arg, int signo)
{
	struct commands *all = arg;

	(void)signo;
	bk_timer_set(all->collect_timer, 0);
}

static void
on_timeout(void *arg)
{
	struct command *c = arg;

	if (collect(c)) {
		report_if_ended(c);
		return;
	}
	c->timed_out = true;
	c->terminating = c->all->reports != NULL;
	reaper_send(c->all->reaper, REAPER_TERMINATE, c->group);
}

/* Handle the death of the reaper, the helper process that terminates the
 * commands when hub-sub ends. The commands could now outlive hub-sub, so kill
 * them and exit. */
static void
on_reaper_died(struct commands *all)
{
	struct command *c, *next;

	bk_log(BK_LOG_ERROR,
	    "the helper process bk-reap has died; killing the running commands "
	    "and exiting; their messages will be delivered again");
	bk_fd_free(all->reports);
	all->reports = NULL;
	session_abort(all->session, EX_OSERR);
	TAILQ_FOREACH_SAFE(c, &all->running, next, next) {
		(void)kill(-c->group, SIGKILL);
		if (!c->exited)
			(void)kill(-c->pid, SIGKILL);
		c->terminating = false;
		report_if_ended(c);
	}
}

static void
on_report(void *arg, int fd, int what)
{
	struct commands *all = arg;
	pid_t group = reaper_receive(all->reaper);
	struct command *c;

	(void)fd;
	(void)what;
	if (group == -1) {
		on_reaper_died(all);
		return;
	}
	TAILQ_FOREACH(c, &all->running, next)
		if (c->terminating && c->group == group) {
			c->terminating = false;
			report_if_ended(c);
			return;
		}
}

/* Start a command's process with a new reply file. Return 0 or an errno value. */
static int
launch(struct command *c, const struct command_input *input)
{
	int fd, error = 0;

	if ((c->reply = reply_file_new(&fd)) == NULL)
		return (errno);
	c->pid =
	    spawn(c->all->o->command, input, fd, c->all->reaper, &c->group);
	if (c->pid == -1) {
		error = errno;
		reply_file_free(c->reply);
	}
	(void)close(fd);
	return (error);
}

int
command_start(struct commands *all, struct command *c,
    const struct command_input *input)
{
	int error;

	*c = (struct command){.all = all, .started = bk_clock_now()};
	if (all->o->timeout != 0)
		c->timer = xnonnull(bk_timer_new(all->loop, on_timeout, c));
	if (c->timer != NULL)
		bk_timer_set(c->timer, all->o->timeout);
	if ((error = launch(c, input)) != 0) {
		bk_timer_free(c->timer);
		errno = error;
		return (-1);
	}
	TAILQ_INSERT_TAIL(&all->running, c, next);
	return (0);
}

void
commands_extend_stop(const struct commands *all)
{
	const struct command *newest = TAILQ_LAST(&all->running, command_list);
	char state[64];
	int64_t left;

	if (newest == NULL || all->o->timeout == 0)
		return;
	left = MAX(all->o->timeout - (bk_clock_now() - newest->started), 0);
	(void)snprintf(state, sizeof(state), "EXTEND_TIMEOUT_USEC=%" PRId64,
	    left / 1000 + STOP_MARGIN / 1000);
	bk_notify(state);
}

struct commands *
commands_new(struct session *s, const struct options *o, struct bk_loop *loop,
    struct reaper *reaper, void (*ended)(struct command *c, const char *reply))
{
	struct commands *all = xcalloc(1, sizeof(*all));

	if (pipe2(all->scratch, O_CLOEXEC | O_NONBLOCK) == -1) {
		free(all);
		return (NULL);
	}
	all->session = s;
	all->o = o;
	all->loop = loop;
	all->reaper = reaper;
	all->ended = ended;
	TAILQ_INIT(&all->running);
	all->terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	all->terminal_timer = xnonnull(bk_timer_new(loop, lend_terminal, all));
	all->notice_timer = xnonnull(bk_timer_new(loop, report_waiting, all));
	all->collect_timer = xnonnull(bk_timer_new(loop, collect_all, all));
	all->child = bk_signal_new(loop, SIGCHLD, on_child, all);
	all->interrupt = bk_signal_new(loop, SIGINT, on_interrupt, all);
	all->reports = bk_fd_new(loop, reaper->fd, BK_READABLE, on_report, all);
	if (all->child != NULL && all->interrupt != NULL &&
	    all->reports != NULL)
		return (all);
	commands_free(all);
	errno = ENOMEM;
	return (NULL);
}

void
commands_free(struct commands *all)
{
	struct command *c;

	while ((c = TAILQ_FIRST(&all->running)) != NULL) {
		(void)reclaim_terminal(all, c);
		forget(c);
	}
	if (all->terminal != -1)
		(void)close(all->terminal);
	(void)close(all->scratch[0]);
	(void)close(all->scratch[1]);
	bk_timer_free(all->terminal_timer);
	bk_timer_free(all->notice_timer);
	bk_timer_free(all->collect_timer);
	bk_signal_free(all->child);
	bk_signal_free(all->interrupt);
	bk_fd_free(all->reports);
	free(all);
}
