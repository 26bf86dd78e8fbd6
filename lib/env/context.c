/* context.c - stacks, and switches between them. */

/* The fortified _longjmp() refuses to jump to another stack. */
#undef _FORTIFY_SOURCE
#include "env/context.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/mman.h>

#if defined(__SANITIZE_ADDRESS__)
#define WITH_ASAN
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define WITH_ASAN
#endif
#endif

#ifdef WITH_ASAN
#include <sanitizer/asan_interface.h>
#endif

#if __has_include(<valgrind/valgrind.h>)
#include <valgrind/valgrind.h>
#else
#define VALGRIND_STACK_REGISTER(low, high) 0
#define VALGRIND_STACK_DEREGISTER(id) ((void)(id))
#endif

/* A switch normally uses _longjmp(), because swapcontext() makes a system call
 * and AddressSanitizer does not support it. Only swapcontext() also switches
 * the shadow stack that -fcf-protection may enable. */
#if defined(__CET__) && !defined(WITH_ASAN)
#define WITH_SHADOW_STACK ((__CET__ & 2) != 0)
#else
#define WITH_SHADOW_STACK 0
#endif

/* The context that is being entered. makecontext() cannot pass a pointer. */
static thread_local struct bk_context *entered;

static void
begin_switch(struct bk_context *from, struct bk_context *to, bool returns)
{
	assert(from != to && entered == NULL);
	entered = to;
	to->previous = from;
#ifdef WITH_ASAN
	__sanitizer_start_switch_fiber(returns ? &from->fake_stack : NULL,
	    to->stack, to->stack_size);
#else
	(void)returns;
#endif
}

static void
finish_switch(struct bk_context *c)
{
#ifdef WITH_ASAN
	__sanitizer_finish_switch_fiber(c->fake_stack, &c->previous->stack,
	    &c->previous->stack_size);
#endif
	c->previous = entered = NULL;
}

static void
context_main(void)
{
	struct bk_context *c = entered;

	finish_switch(c);
	c->fn(c->arg);
	abort();
}

int
bk_context_init(struct bk_context *c, void (*fn)(void *arg), void *arg)
{
	char *stack;

	*c = (struct bk_context){.fn = fn, .arg = arg};
	if (getcontext(&c->state) == -1)
		return (-1);
	c->mapping = mmap(NULL, 2 * BK_STACK_SIZE, PROT_NONE,
	    MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
	if (c->mapping == MAP_FAILED)
		return (-1);
	stack = c->mapping + BK_STACK_SIZE;
	if (mprotect(stack, BK_STACK_SIZE, PROT_READ | PROT_WRITE) == -1) {
		(void)munmap(c->mapping, 2 * BK_STACK_SIZE);
		return (-1);
	}
	c->stack = c->state.uc_stack.ss_sp = stack;
	c->stack_size = c->state.uc_stack.ss_size = BK_STACK_SIZE;
	c->valgrind_id = VALGRIND_STACK_REGISTER(stack, stack + BK_STACK_SIZE);
	makecontext(&c->state, context_main, 0);
	return (0);
}

void
bk_context_fini(struct bk_context *c)
{
	VALGRIND_STACK_DEREGISTER(c->valgrind_id);
#ifdef WITH_ASAN
	/* The last frames never returned, so their red zones remain. */
	__asan_unpoison_memory_region(c->mapping + BK_STACK_SIZE,
	    BK_STACK_SIZE);
#endif
	(void)munmap(c->mapping, 2 * BK_STACK_SIZE);
}

[[noreturn]] static void
jump(struct bk_context *to)
{
	if (to->saved)
		_longjmp(to->jump, 1);
	(void)setcontext(&to->state);
	abort();
}

void
bk_context_switch(struct bk_context *from, struct bk_context *to)
{
	begin_switch(from, to, true);
	from->saved = !WITH_SHADOW_STACK;
	if (WITH_SHADOW_STACK)
		(void)swapcontext(&from->state, &to->state);
	else if (_setjmp(from->jump) == 0)
		jump(to);
	finish_switch(from);
}

void
bk_context_exit(struct bk_context *from, struct bk_context *to)
{
	begin_switch(from, to, false);
	jump(to);
}
