/* reply_fields.c - looks up "key=value" fields in an admin command's reply. */
#include "bk-ledger/core/words.h"

#include "tool/opt/opt.h"

#include <string.h>

bool
words_find(const char *text, const char *key, char value[WORDS_VALUE])
{
	size_t len = strlen(key), n;

	while (*text != '\0') {
		n = strcspn(text, " ");
		if (n > len + 1 && n - len - 1 < WORDS_VALUE &&
		    text[len] == '=' && strncmp(text, key, len) == 0) {
			memcpy(value, text + len + 1, n - len - 1);
			value[n - len - 1] = '\0';
			return (true);
		}
		text += n + strspn(text + n, " ");
	}
	return (false);
}

int64_t
words_number(const char *text, const char *key)
{
	char value[WORDS_VALUE];
	int64_t n;

	if (!words_find(text, key, value) ||
	    bk_parse_int(value, 0, INT64_MAX, &n) != 0)
		return (0);
	return (n);
}
