/* array.h - growth of heap-allocated arrays, with overflow checks. */
#ifndef BK_ARRAY_H
#define BK_ARRAY_H

#include <stddef.h>

/*
 * Make sure that `array` can hold `need` elements. `array` is a pointer
 * variable that is NULL or came from malloc(). `capacity` is a size_t variable
 * with the number of allocated elements. The capacity at least doubles when it
 * grows, and new elements are not initialized.
 *
 * Return 0, or -1 with errno set to ENOMEM and both variables unchanged.
 */
#define BK_ARRAY_RESERVE(array, capacity, need) \
	bk_array_reserve(&(array), &(capacity), (need), BK_ELEMENT_SIZE(array))

/* Make room for one more element in an array of `count` elements. The capacity
 * is not stored but derived from `count`, so the array must be allocated only
 * with this macro. The caller may remove elements by reducing `count`. Returns
 * 0, or -1 with errno ENOMEM. */
#define BK_ARRAY_GROW(array, count) \
	bk_array_grow(&(array), (count), BK_ELEMENT_SIZE(array))

#define BK_ELEMENT_SIZE(array) sizeof(typeof(*(array)))

/* The implementations of BK_ARRAY_RESERVE() and BK_ARRAY_GROW(). `array_ptr` is
 * the address of the caller's array pointer. */
int bk_array_reserve(void *array_ptr, size_t *capacity, size_t need,
    size_t size);
int bk_array_grow(void *array_ptr, size_t count, size_t size);

/* Return whether `s` equals one of the `n` strings. */
bool bk_is_among(const char *s, const char *const *strings, size_t n);

#endif
