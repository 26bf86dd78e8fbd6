/* stderr.c - writes to standard error without raising a signal. */
#include "base/log/stderr.h"

#include <errno.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

static void
discard_signal(int signo)
{
	sigset_t one;

	(void)sigemptyset(&one);
	(void)sigaddset(&one, signo);
	(void)sigtimedwait(&one, NULL, &(struct timespec){0});
}

/* The signals cannot simply be ignored, because a failed write to standard output must
 * still raise them. The kernel sends them to the writing thread. */
void
bk_stderr_write(const char *text, size_t len)
{
	sigset_t blocked, previous;
	ssize_t n;

	(void)sigemptyset(&blocked);
	(void)sigaddset(&blocked, SIGPIPE);
	(void)sigaddset(&blocked, SIGXFSZ);
	(void)pthread_sigmask(SIG_BLOCK, &blocked, &previous);
	n = write(STDERR_FILENO, text, len);
	if (n == -1 && (errno == EPIPE || errno == EFBIG))
		discard_signal(errno == EPIPE ? SIGPIPE : SIGXFSZ);
	(void)pthread_sigmask(SIG_SETMASK, &previous, NULL);
}
