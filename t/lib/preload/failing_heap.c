/*
 * failing_heap.c - a library that makes allocations fail.
 *
 * A program sets failing_heap_countdown to N to fail the Nth allocation from then on, in
 * whichever thread. With FAIL_SIZE, every allocation of at least that many bytes fails.
 */
#include <errno.h>
#include <stdlib.h>

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t n, size_t size);
void *__libc_realloc(void *p, size_t size);

_Atomic long failing_heap_countdown;
static size_t failing_size;

[[gnu::constructor]] static void
configure(void)
{
	const char *size = getenv("FAIL_SIZE");

	if (size != nullptr)
		failing_size = strtoul(size, nullptr, 10);
}

static bool
fails(size_t size)
{
	bool is_too_big = failing_size > 0 && size >= failing_size;

	if (--failing_heap_countdown != 0 && !is_too_big)
		return (false);
	errno = ENOMEM;
	return (true);
}

void *
malloc(size_t size)
{
	return (fails(size) ? nullptr : __libc_malloc(size));
}

void *
calloc(size_t n, size_t size)
{
	return (fails(n * size) ? nullptr : __libc_calloc(n, size));
}

void *
realloc(void *p, size_t size)
{
	return (fails(size) ? nullptr : __libc_realloc(p, size));
}
