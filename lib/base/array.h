/* array.h - growth of heap-allocated arrays, with overflow checks. */
#ifndef BK_ARRAY_H
#define BK_ARRAY_H

#include <stddef.h>

/*
 * Make sure that array can hold need elements. array is a pointer variable that
 * is NULL or came from malloc(), and capacity is a size_t variable with its
 * current number of elements. The capacity at least doubles when it grows, and
 * new elements are not initialized.
 *
 * Return 0, or -1 with errno set to ENOMEM and both variables unchanged.
 */
#define BK_ARRAY_RESERVE(array, capacity, need) \
	bk_array_reserve(&(array), &(capacity), (need), BK_ELEMENT_SIZE(array))

/* Make room for one more element in an array of count elements that has no
 * capacity variable. The capacity is implied by count, so the array must only
 * ever be allocated by this macro. Elements may be removed. The result is that
 * of BK_ARRAY_RESERVE(). */
#define BK_ARRAY_GROW(array, count) \
	bk_array_grow(&(array), (count), BK_ELEMENT_SIZE(array))

#define BK_ELEMENT_SIZE(array) sizeof(__typeof__(*(array)))

/* The functions behind the macros. array_ptr points to the pointer variable. */
int bk_array_reserve(void *array_ptr, size_t *capacity, size_t need,
    size_t size);
int bk_array_grow(void *array_ptr, size_t count, size_t size);

#endif
