/* bar.h - a text bar that shows a fraction on a terminal. */
#ifndef BK_BAR_H
#define BK_BAR_H

#include <stdint.h>

#define BK_BAR_SIZE 11 /* Buffer size, including the NUL. */

/* Draw the fraction part / all as a bar, such as "######----" for 6 of 10. The
 * bar is empty only if `part` is 0, and full only if `part` has reached
 * `all`. */
void bk_bar(int64_t part, int64_t all, char out[BK_BAR_SIZE]);

#endif
