/* reply_fields.c - looks up "key=value" fields in an admin command's reply. */
#include "bk-ledger/common/bookie/reply_fields.h"

#include "config/opt/opt.h"

#include <string.h>

bool
reply_field(const char *text, const char *key, char value[REPLY_FIELD_SIZE])
{
	size_t len = strlen(key), n;

	while (*text != '\0') {
		n = strcspn(text, " ");
		if (n > len + 1 && n - len - 1 < REPLY_FIELD_SIZE &&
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
reply_field_number(const char *text, const char *key)
{
	char value[REPLY_FIELD_SIZE];
	int64_t n;

	if (!reply_field(text, key, value) ||
	    bk_parse_int(value, 0, INT64_MAX, &n) != 0)
		return (0);
	return (n);
}
