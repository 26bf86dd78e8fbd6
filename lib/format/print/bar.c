/* bar.c - draws a fraction as a text bar. */
#include "format/print/bar.h"

#include <string.h>

void
bk_bar(int64_t part, int64_t all, char out[BK_BAR_SIZE])
{
	const int width = BK_BAR_SIZE - 1;
	int n = 0;

	if (part >= all && all > 0)
		n = width;
	else if (part > 0)
		n = (int)((double)part / (double)all * width + 0.5);
	if (n == 0 && part > 0)
		n = 1;
	if (n == width && part < all)
		n--;
	memset(out, '#', (size_t)n);
	memset(out + n, '-', (size_t)(width - n));
	out[width] = '\0';
}
