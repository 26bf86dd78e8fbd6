/* interrupt.c - queues caught signals in a pipe, one byte per signal number. */
#include "tool/interrupt.h"

#include "base/os/thread.h"
#include "loop/core/loop.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

/* A fake signal number. Queuing it stops the thread that bk_interrupt_watch()
 * started. */
#define UNWATCH 255

static int queue[2] = {-1, -1};

static struct {
	pthread_t thread;
	void (*fn)(void *arg, int signo); /* NULL if the thread does not run */
} watcher;

static void
enqueue(int signo)
{
	uint8_t byte = (uint8_t)signo;
	int saved = errno;

	/* If the pipe is full, drop the signal; enough are already queued to
	 * stop the program. */
	if (write(queue[1], &byte, 1) == -1)
		errno = saved;
}

static void
catch_one(int signo)
{
	struct sigaction old;
	struct sigaction act = {.sa_handler = enqueue, .sa_flags = SA_RESTART};

	switch (signo) {
	case SIGCHLD:
	case SIGCONT:
	case SIGTSTP:
	case SIGTTIN:
	case SIGTTOU:
	case SIGURG:
	case SIGWINCH:
		return;
	case SIGBUS:
	case SIGFPE:
	case SIGILL:
	case SIGSEGV:
	case SIGTRAP:
		/* These signals may come from a faulting instruction, which
		 * runs again when the handler returns. SA_RESETHAND restores
		 * the default action after the first signal, so the repeated
		 * fault terminates the process instead of looping. */
		act.sa_flags |= (int)SA_RESETHAND;
		break;
	default:
		break;
	}
	if (signo == SIGTERM || signo == SIGINT ||
	    (sigaction(signo, NULL, &old) == 0 && old.sa_handler == SIG_DFL))
		/* This fails harmlessly for SIGKILL and SIGSTOP. */
		(void)sigaction(signo, &act, NULL);
}

int
bk_interrupt_catch(void)
{
	if (queue[0] != -1)
		return (0);
	if (pipe2(queue, O_NONBLOCK | O_CLOEXEC) == -1)
		return (-1);
	for (int signo = 1; signo <= SIGRTMAX; signo++)
		catch_one(signo);
	return (0);
}

int
bk_interrupt_fd(void)
{
	return (queue[0]);
}

static int
dequeue(void)
{
	uint8_t byte;

	return (read(queue[0], &byte, 1) == 1 ? byte : 0);
}

int
bk_interrupt_next(void)
{
	int signo = dequeue();

	/* Skip UNWATCH, which is a request to stop the watcher thread and not a
	 * real signal. The main thread may queue it while the watcher thread is
	 * handling a signal. */
	return (signo == UNWATCH ? dequeue() : signo);
}

bool
bk_interrupt_wait(int fd, short events, int64_t deadline)
{
	struct pollfd p[] = {{fd, events, 0}, {queue[0], POLLIN, 0}};
	int64_t left = deadline - bk_clock_now();
	int ms = -1;

	if (deadline != BK_FOREVER)
		ms = left > 0 ? (int)(left / BK_MS) + 1 : 0;
	return (poll(p, 2, ms) > 0 && p[0].revents != 0);
}

static void *
watch(void *arg)
{
	int signo;

	while ((signo = dequeue()) == 0)
		(void)bk_interrupt_wait(-1, 0, BK_FOREVER);
	if (signo != UNWATCH)
		watcher.fn(arg, signo);
	return (NULL);
}

int
bk_interrupt_watch(void (*fn)(void *arg, int signo), void *arg)
{
	watcher.fn = fn;
	if ((errno = bk_thread_start(&watcher.thread, watch, arg)) == 0)
		return (0);
	watcher.fn = NULL;
	return (-1);
}

void
bk_interrupt_unwatch(void)
{
	if (watcher.fn == NULL)
		return;
	enqueue(UNWATCH);
	(void)pthread_join(watcher.thread, NULL);
	watcher.fn = NULL;
}
