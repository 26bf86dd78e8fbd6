/*
 * context.h - stacks, and switches between them. Fibers and the threads of the
 * cluster simulator are built on this module.
 */
#ifndef BK_CONTEXT_H
#define BK_CONTEXT_H

#include <setjmp.h>
#include <stddef.h>
#include <ucontext.h>

/* The usable size of a stack. An inaccessible area of the same size lies below
 * it, so that an overflow faults even if it is caused by one large frame. */
#define BK_STACK_SIZE ((size_t)256 * 1024)

/* A place at which execution can continue. A zeroed context can be the `from`
 * of bk_context_switch(). All fields are private. */
struct bk_context {
	ucontext_t state;
	jmp_buf jump;
	bool saved; /* `jump` is valid. */
	char *mapping;
	void (*fn)(void *arg);
	void *arg;

	/* What AddressSanitizer and Valgrind need to follow the switches. */
	struct bk_context *previous;
	const void *stack;
	size_t stack_size;
	void *fake_stack;
	unsigned valgrind_id;
};

/* Allocate a stack on which the first switch to `c` calls fn(arg). fn must end
 * with bk_context_exit(). Return 0, or -1 if out of memory. */
int bk_context_init(struct bk_context *c, void (*fn)(void *arg), void *arg);
/* Free the stack of a context that has exited or has never run. */
void bk_context_fini(struct bk_context *c);

/* Save the current place in `from`, and continue at `to`. */
void bk_context_switch(struct bk_context *from, struct bk_context *to);
/* Leave `from` for good, and continue at `to`. */
[[noreturn]] void bk_context_exit(struct bk_context *from,
    struct bk_context *to);

#endif
