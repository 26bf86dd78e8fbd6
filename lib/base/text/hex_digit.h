/* hex_digit.h - reads one hexadecimal digit. */
#ifndef BK_HEX_DIGIT_H
#define BK_HEX_DIGIT_H

#include <stdint.h>

/* Return the value of a digit in either case, or -1 for any other byte. */
static inline int
bk_hex_digit(uint8_t c)
{
	if (c >= '0' && c <= '9')
		return (c - '0');
	c |= 0x20;
	return (c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1);
}

#endif
