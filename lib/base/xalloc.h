/*
 * xalloc.h - allocation for the programs, which exit when memory runs out.
 *
 * Each macro acts like the function that it names, but cannot fail. A size that
 * comes from a peer, a file or an option must have been checked against a limit.
 *
 * Code in lib must not use this header, because libbk must not exit. libbk.mk
 * refuses to link a library that can reach bk_out_of_memory().
 */
#ifndef BK_XALLOC_H
#define BK_XALLOC_H

#include "base/array.h"
#include "base/buf.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Print one message and exit 71. Any thread may call this, with any lock held.
 * No exit handler runs and no buffer is flushed, so the effect on stored data
 * and on peers is that of SIGKILL. */
[[noreturn, gnu::cold]] void bk_out_of_memory(void);

/* These two take the result of a function that fails only for lack of memory. */
static inline void
xcheck(int result)
{
	if (result != 0)
		bk_out_of_memory();
}

[[gnu::returns_nonnull]] static inline void *
xnonnull(void *result)
{
	if (result == nullptr)
		bk_out_of_memory();
	return (result);
}

/* realloc() may return NULL for a size of 0, which is not a failure. */
[[gnu::returns_nonnull]] static inline void *
xreallocarray(void *p, size_t n, size_t size)
{
	return (xnonnull(reallocarray(p, n > 0 ? n : 1, size > 0 ? size : 1)));
}

/* This takes effect if uthash.h is included later. */
#define uthash_fatal(message) bk_out_of_memory()

#define xrealloc(p, size) xreallocarray(p, 1, size)
#define xmalloc(size) xnonnull(malloc(size))
#define xcalloc(n, size) xnonnull(calloc(n, size))
#define xstrdup(s) ((char *)xnonnull(strdup(s)))
#define xstrndup(s, n) ((char *)xnonnull(strndup(s, n)))
#define xasprintf(...) xcheck(asprintf(__VA_ARGS__) < 0)

#define xbuf_reserve(b, need) ((uint8_t *)xnonnull(bk_buf_reserve(b, need)))
#define xbuf_put(...) xcheck(bk_buf_put(__VA_ARGS__))
#define xbuf_put_u8(b, v) xcheck(bk_buf_put_u8(b, v))
#define xbuf_put_u16(b, v) xcheck(bk_buf_put_u16(b, v))
#define xbuf_put_u32(b, v) xcheck(bk_buf_put_u32(b, v))
#define xbuf_put_u64(b, v) xcheck(bk_buf_put_u64(b, v))
#define xbuf_put_varint(b, v) xcheck(bk_buf_put_varint(b, v))
#define xbuf_printf(...) xcheck(bk_buf_printf(__VA_ARGS__))

#define XARRAY_RESERVE(array, capacity, need) \
	xcheck(BK_ARRAY_RESERVE(array, capacity, need))
#define XARRAY_GROW(array, count) xcheck(BK_ARRAY_GROW(array, count))

#endif
