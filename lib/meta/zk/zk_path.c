/* zk_path.c - escape the characters that ZooKeeper refuses in a path. */
#include "meta/zk/zk_path.h"

#include <string.h>

static const char digits[] = "0123456789ABCDEF";

const char *
bk_zk_path_encode(const char *path, char stored[BK_ZK_PATH_SIZE])
{
	char *out = stored;
	int left = 0; /* bytes of the current character still to escape */

	for (const uint8_t *p = (const uint8_t *)path; *p != '\0'; p++) {
		if (*p >= 0xf0)
			left = 4;
		if (left == 0) {
			*out++ = (char)*p;
			continue;
		}
		left--;
		*out++ = '%';
		*out++ = digits[*p >> 4];
		*out++ = digits[*p & 0xf];
	}
	*out = '\0';
	return (stored);
}

/* Return whether text starts with an escaped character, and if so store its
 * four bytes. */
static bool
unescape(const char *text, uint8_t bytes[4])
{
	for (size_t i = 0; i < 4; i++, text += 3) {
		if (text[0] != '%' || strspn(text + 1, digits) < 2)
			return (false);
		bytes[i] = (uint8_t)((strchr(digits, text[1]) - digits) << 4 |
		    (strchr(digits, text[2]) - digits));
		if (i == 0 ? bytes[i] < 0xf0 : (bytes[i] & 0xc0) != 0x80)
			return (false);
	}
	return (true);
}

void
bk_zk_path_decode(char *text)
{
	char *out = text;
	uint8_t bytes[4];

	while (*text != '\0') {
		if (unescape(text, bytes)) {
			out = mempcpy(out, bytes, sizeof(bytes));
			text += 3 * sizeof(bytes);
		} else {
			*out++ = *text++;
		}
	}
	*out = '\0';
}
