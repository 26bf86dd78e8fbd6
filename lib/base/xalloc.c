/* xalloc.c - ends a program that has run out of memory. */
#include "base/xalloc.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sysexits.h>
#include <unistd.h>

/* A reader of standard error that has stalled delays the exit by this much. */
static constexpr int MESSAGE_TIMEOUT_MS = 1000;

/* bk_log() is not used, because it takes a lock and may allocate. */
void
bk_out_of_memory(void)
{
	static atomic_flag is_exiting = ATOMIC_FLAG_INIT;
	struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};
	char line[128];
	sigset_t all;

	/* Neither SIGPIPE nor a signal handler may change the exit status. */
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_BLOCK, &all, nullptr);
	if (atomic_flag_test_and_set(&is_exiting))
		for (;;)
			(void)pause();
	(void)snprintf(line, sizeof(line), "%.64s: out of memory\n",
	    program_invocation_short_name);
	if (poll(&out, 1, MESSAGE_TIMEOUT_MS) == 1)
		(void)!write(STDERR_FILENO, line, strlen(line));
	_exit(EX_OSERR);
}
