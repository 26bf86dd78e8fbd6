/* address.h - recognizes IP addresses among the words of a line. */
#ifndef READ_ADDRESS_H
#define READ_ADDRESS_H

#include "base/text/prefix.h"

#include <ctype.h>

/* Returns whether a word looks like an IP address, or a list of them. */
static inline bool
is_address(struct bk_bytes word)
{
	size_t dots = 0, colons = 0;

	for (size_t i = 0; i < word.len && word.data[i] != '%'; i++) {
		uint8_t c = word.data[i];

		dots += c == '.';
		colons += c == ':';
		if (!isxdigit(c) && strchr(".:,[]()\"", c) == NULL)
			return (false);
	}
	/* A time of day has two colons, but not in a row. */
	return (dots >= 3 || colons >= 7 ||
	    (colons >= 2 && bk_contains(word, "::")));
}

#endif
