/* fiber.c - tests fibers on the real event loop and on a simulated store. */
#include "env/context.h"
#include "meta/store/node.h"
#include "t/lib/tap.h"
#include "t/sim/meta/meta_mem.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static struct bk_loop *loop;
static struct bk_env *env;

struct job {
	struct bk_fiber *fiber;
	struct bk_event go, done;
	struct bk_meta *meta;
	enum bk_status status;
	int steps;
	bool returned;
};

static void
wait_twice(void *arg)
{
	struct job *j = arg;

	while (j->steps < 2 &&
	    (j->status = bk_event_wait(env, &j->go, BK_FOREVER)) == BK_OK)
		j->steps++;
	j->returned = true;
	bk_event_complete(&j->done, j->status);
}

static void
test_events(void)
{
	struct job j = {0};

	tap_case("a completion resumes a fiber at once, and a signal later");
	is_int(bk_fiber_start(env, &j.fiber, wait_twice, &j), BK_OK, "start");
	bk_event_signal(&j.go);
	is_int(j.steps, 0, "the fiber starts from the loop");
	is_int(bk_event_wait(env, &j.done, BK_MS), BK_ETIMEOUT, "it waits");
	is_int(j.steps, 1, "an early signal ends the first wait");
	bk_event_signal(&j.go);
	is_int(j.steps, 1, "a signal does not run the fiber");
	bk_event_complete(&j.go, BK_EACCESS);
	is_int(j.status, BK_EACCESS, "a completion runs it");
	ok(j.fiber == NULL, "the handle is reset at the end");
	is_int(bk_event_wait(env, &j.done, 0), BK_EACCESS, "the status");

	tap_case("stopping the loop ends a wait on the thread's stack");
	bk_loop_stop(loop);
	is_int(bk_sleep(env, BK_FOREVER), BK_ECANCELED, "the stopped wait");
	is_int(bk_sleep(env, BK_MS), BK_OK, "the next wait");
}

static void
cancel_self(void *arg)
{
	struct job *j = arg;

	bk_fiber_cancel(&j->fiber);
	ok(bk_fiber_cancelled(), "the fiber is marked");
	bk_event_complete(&j->done, bk_sleep(env, BK_FOREVER));
}

static void
test_cancellation(void)
{
	struct job j = {0};

	tap_case("a fiber that is cancelled before its start still returns");
	(void)bk_fiber_start(env, &j.fiber, wait_twice, &j);
	bk_event_signal(&j.go);
	bk_fiber_cancel(&j.fiber);
	ok(j.returned && j.fiber == NULL, "it has returned");
	is_int(j.status, BK_ECANCELED, "cancellation overrides an event");

	tap_case("a fiber may be cancelled while it runs");
	j = (struct job){0};
	(void)bk_fiber_start(env, &j.fiber, cancel_self, &j);
	is_int(bk_event_wait(env, &j.done, BK_FOREVER), BK_ECANCELED, "sleep");

	tap_case("a detached fiber runs until its env is freed");
	j = (struct job){0};
	bk_event_signal(&j.go);
	is_int(bk_fiber_detach(env, wait_twice, &j), BK_OK, "start");
	is_int(j.steps, 1, "it starts at once");
	bk_fiber_cancel_all(env);
	ok(j.returned && j.status == BK_ECANCELED, "it is cancelled");
}

static void
leave_limit(void *arg)
{
	(void)bk_fiber_limit(env, 0);
	cancel_self(arg);
}

static void
test_reuse(void)
{
	struct job lasting = {0}, first = {0}, second = {0};

	tap_case("a reused fiber inherits neither a cancellation nor a limit");
	(void)bk_fiber_run(env, &lasting.fiber, wait_twice, &lasting);
	(void)bk_fiber_run(env, &first.fiber, leave_limit, &first);
	is_int(env->nspares, 1, "the ended fiber is kept");
	(void)bk_fiber_run(env, &second.fiber, wait_twice, &second);
	is_int(env->nspares, 0, "it is used again");
	bk_event_complete(&second.go, BK_OK);
	is_int(second.steps, 1, "its wait succeeds");
	bk_fiber_cancel(&second.fiber);
	bk_fiber_cancel(&lasting.fiber);
	is_int(env->nspares, 0, "an idle env keeps no stack");
}

static void
test_limit(void)
{
	int64_t outer, inner;

	tap_case(
	    "a time limit ends every wait, and an inner one cannot extend it");
	outer = bk_fiber_limit(env, BK_MS);
	inner = bk_fiber_limit(env, BK_FOREVER);
	is_int(bk_sleep(env, BK_FOREVER), BK_ETIMEOUT, "the first wait");
	bk_fiber_unlimit(inner);
	is_int(bk_sleep(env, 0), BK_ETIMEOUT, "a later wait");
	bk_fiber_unlimit(outer);
	is_int(bk_sleep(env, 0), BK_OK, "a wait after the limit has ended");
}

#define ITEMS 20
#define WIDTH 3

struct items {
	size_t started, running, most, failing;
};

static enum bk_status
visit(void *arg, size_t i)
{
	struct items *it = arg;
	enum bk_status status;

	is_int(i, it->started++, "the calls start in order");
	if (++it->running > it->most)
		it->most = it->running;
	status = i % 4 == 3 ? BK_OK : bk_sleep(env, 0);
	it->running--;
	return (i == it->failing ? BK_EACCESS : status);
}

static void
test_each(void)
{
	tap_case("bk_fiber_each() limits concurrency and stops at an error");
	for (size_t failing = 0; failing <= ITEMS; failing++) {
		struct items it = {.failing = failing};

		is_int(bk_fiber_each(env, ITEMS, WIDTH, visit, &it),
		    failing < ITEMS ? BK_EACCESS : BK_OK, "the result");
		is_int(it.most, WIDTH, "calls at a time");
		is_int(it.running, 0, "all calls have returned");
		ok(it.started > failing || it.started == ITEMS, "calls made");
	}
}

static enum bk_status
create_child(void *arg, size_t i)
{
	struct job *j = arg;
	char path[32];

	(void)snprintf(path, sizeof(path), "/a/b/%zu", i);
	return (bk_node_create_path(j->meta, path, bk_text_bytes(path),
	    BK_NODE_PERSISTENT, NULL));
}

static void
use_store(void *arg)
{
	struct job *j = arg;
	struct bk_node list = {0}, node = {0};

	j->status = bk_fiber_each(j->meta->env, 4, 2, create_child, j);
	if (j->status == BK_OK)
		j->status =
		    bk_node_children(j->meta, "/a/b", BK_NO_WATCH, &list);
	if (j->status == BK_OK)
		j->status = bk_node_pause(j->meta, BK_SECOND);
	if (j->status == BK_OK)
		j->status = bk_node_get(j->meta, "/a/b/3", BK_NO_WATCH, &node);
	if (j->status == BK_OK) {
		is_int(list.nchildren, 4, "the number of children");
		is_str(list.children[3], "3", "the list outlives other calls");
		is_mem(node.data.data, node.data.len, "/a/b/3", 6, "the data");
	}
	bk_node_fini(&list);
	bk_node_fini(&node);
	j->returned = true;
}

/* Interrupt use_store() after `events` events. Return false if it ends first. */
static bool
interrupt_after(int events, bool by_closing)
{
	struct mem_store *store = mem_store_new(NULL);
	struct job j = {.meta = mem_client_new(store, NULL, NULL)};
	bool interrupted;

	(void)bk_fiber_start(j.meta->env, &j.fiber, use_store, &j);
	while (events-- > 0 && !j.returned)
		(void)mem_store_step(store);
	interrupted = !j.returned;
	if (!by_closing) {
		bk_fiber_cancel(&j.fiber);
		mem_store_run(store); /* Delivers the late replies. */
	}
	bk_meta_close(j.meta);
	ok(j.returned && j.fiber == NULL, "the fiber has returned");
	is_int(j.status, interrupted ? BK_ECANCELED : BK_OK, "its status");
	mem_store_free(store);
	return (interrupted);
}

static void
test_interruption(void)
{
	int events = 0;

	tap_case("a fiber can be cancelled at every wait");
	while (interrupt_after(events, false))
		events++;
	ok(events > 10, "%d points were tried", events);

	tap_case("closing the store ends every wait for it");
	for (events = 1; interrupt_after(events, true); events++)
		continue;
}

static const char *overflow_start;

/* Exit 0 only if the fault is inside the guard area. */
static void
on_fault(int signo, siginfo_t *info, void *context)
{
	size_t depth = (size_t)(overflow_start - (char *)info->si_addr);

	(void)signo;
	(void)context;
	_exit(
	    info->si_code == SEGV_ACCERR && depth < 2 * BK_STACK_SIZE ? 0 : 1);
}

static int __attribute__((no_sanitize_address, noinline))
recurse(int depth) /* NOLINT(misc-no-recursion) */
{
	volatile char frame[100 * 1000];

	frame[0] = 1;
	return (depth == 0 ? 0 : recurse(depth - 1) + frame[0]);
}

static void
overflow(void *arg)
{
	(void)arg;
	overflow_start = __builtin_frame_address(0);
	_exit(2 + recurse(10));
}

static void
test_overflow(void)
{
	static char stack[256 * 1024];
	struct sigaction action = {.sa_sigaction = on_fault,
	    .sa_flags = SA_SIGINFO | SA_ONSTACK};
	int status = -1;
	pid_t child;

	tap_case("a stack overflow by large frames faults in the guard area");
	if ((child = fork()) == 0) {
		(void)sigaltstack(&(stack_t){.ss_sp = stack,
				      .ss_size = sizeof(stack)},
		    NULL);
		(void)sigaction(SIGSEGV, &action, NULL);
		(void)bk_fiber_detach(env, overflow, NULL);
		_exit(1);
	}
	(void)waitpid(child, &status, 0);
	is_int(status, 0, "the child's wait status");
}

int
main(int argc, char **argv)
{
	loop = bk_loop_new();
	env = bk_loop_env(loop);
	test_events();
	test_cancellation();
	test_reuse();
	test_limit();
	test_each();
	test_interruption();
	/* Valgrind would report the overflow as an error. */
	if (argc < 2 || strcmp(argv[1], "--no-overflow") != 0)
		test_overflow();
	bk_loop_free(loop);
	return (tap_done());
}
