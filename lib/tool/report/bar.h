/* bar.h - a share as a picture, for terminals. */
#ifndef BK_BAR_H
#define BK_BAR_H

#include <stdint.h>

#define BK_BAR_SIZE 11 /* with its NUL */

/* "######----" for 6 of 10. More than nothing shows, and less than all. */
void bk_bar(int64_t part, int64_t all, char out[BK_BAR_SIZE]);

#endif
