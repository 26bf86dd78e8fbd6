/* loop_thread.c - starts and stops a thread that runs an event loop. */
#include "daemon/process/loop_thread.h"

#include "base/os/thread.h"

static void
on_stop(void *loop)
{
	bk_loop_stop(loop);
}

static void *
run(void *loop)
{
	(void)bk_loop_run(loop);
	return (NULL);
}

int
bk_loop_thread_init(struct bk_loop_thread *t)
{
	if ((t->loop = bk_loop_new()) != NULL)
		t->stop = bk_wake_new(t->loop, on_stop, t->loop);
	return (t->stop != NULL ? 0 : -1);
}

int
bk_loop_thread_start(struct bk_loop_thread *t)
{
	t->is_running = bk_thread_start(&t->thread, run, t->loop) == 0;
	return (t->is_running ? 0 : -1);
}

void
bk_loop_thread_stop(struct bk_loop_thread *t)
{
	if (!t->is_running)
		return;
	bk_wake_up(t->stop);
	(void)pthread_join(t->thread, NULL);
	t->is_running = false;
}

void
bk_loop_thread_fini(struct bk_loop_thread *t)
{
	bk_wake_free(t->stop);
	bk_loop_free(t->loop);
	*t = (struct bk_loop_thread){0};
}
