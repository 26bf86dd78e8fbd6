/* system.c - replaces what a service uses of its real process and configuration. */
#include "base/os/blocking.h"
#include "daemon/process/watchdog.h"
#include "env/context.h"
#include "loop/core/loop.h"
#include "loop/listen/listen.h"
#include "t/sim/life/life.h"

#include <sys/mman.h>

struct bk_trust;

typeof(bk_blocking_task_new) __wrap_bk_blocking_task_new;
typeof(bk_blocking_task_free) __wrap_bk_blocking_task_free;
int __wrap_bk_trust_config_open(struct bk_trust **trust);
void __wrap_bk_log_summarize(void);
void *__real_mmap(void *at, size_t len, int prot, int flags, int fd,
    off_t offset);
void *__wrap_mmap(void *at, size_t len, int prot, int flags, int fd,
    off_t offset);
int __real_mprotect(void *at, size_t len, int prot);
int __wrap_mprotect(void *at, size_t len, int prot);
int __real_munmap(void *at, size_t len);
int __wrap_munmap(void *at, size_t len);

int
__wrap_bk_trust_config_open(struct bk_trust **trust)
{
	*trust = NULL;
	return (0);
}

/* The summaries would mix the lines of all processes and seeds. */
void
__wrap_bk_log_summarize(void)
{
}

/* A simulated process gets its loop from the simulator. */
struct bk_loop *
bk_loop_new(void)
{
	return (program_current()->loop);
}

void
bk_loop_free(struct bk_loop *loop)
{
	(void)loop;
}

void
bk_loop_catch_errors(void)
{
}

/* No signal ever arrives, so any pointer can stand for the handler. */
struct bk_signal *
bk_signal_new(struct bk_loop *loop, int signo, bk_signal_cb *cb, void *arg)
{
	(void)signo;
	(void)cb;
	(void)arg;
	return ((struct bk_signal *)loop);
}

void
bk_signal_free(struct bk_signal *sig)
{
	(void)sig;
}

void
bk_notify_ready(int ready_fd)
{
	(void)ready_fd;
}

struct bk_watchdog *
bk_watchdog_new(struct bk_loop *loop)
{
	(void)loop;
	return (NULL);
}

void
bk_watchdog_free(struct bk_watchdog *w)
{
	(void)w;
}

/* No simulated call blocks an event loop, so such a task never has to run. */
struct bk_blocking_task *
__wrap_bk_blocking_task_new(void (*run)(void *arg), void *arg)
{
	(void)run;
	return (arg);
}

void
__wrap_bk_blocking_task_free(struct bk_blocking_task *t)
{
	(void)t;
}

/* The functions below reuse the stacks of fibers, because mapping them would take
 * most of a run's time. The first `nused` stacks are in use. */
static char *stacks[1024];
static size_t nstacks, nused;
static const char *reused;

void *
__wrap_mmap(void *at, size_t len, int prot, int flags, int fd, off_t offset)
{
	bool is_stack = (flags & MAP_STACK) != 0;

	if (is_stack && nused < nstacks) {
		reused = stacks[nused] + BK_STACK_SIZE;
		return (stacks[nused++]);
	}
	at = __real_mmap(at, len, prot, flags, fd, offset);
	if (is_stack && at != MAP_FAILED &&
	    nstacks < sizeof(stacks) / sizeof(stacks[0])) {
		stacks[nstacks++] = at;
		nused++;
	}
	return (at);
}

int
__wrap_mprotect(void *at, size_t len, int prot)
{
	return (at == reused ? 0 : __real_mprotect(at, len, prot));
}

int
__wrap_munmap(void *at, size_t len)
{
	for (size_t i = nused; i-- > 0;)
		if (stacks[i] == at) {
			stacks[i] = stacks[--nused];
			stacks[nused] = at;
			return (0);
		}
	return (__real_munmap(at, len));
}
