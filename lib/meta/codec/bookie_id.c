/* bookie_id.c - validate bookie ids. */
#include "meta/codec/ledger_meta.h"

#include <string.h>
#include <strings.h>

static bool
is_alnum(char c)
{
	return ((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
	    (c >= 'A' && c <= 'Z'));
}

/* Return whether Apache BookKeeper allows this character in a bookie id.
 * Apache's regular expression contains ":-_", which matches the whole range
 * from ':' to '_' rather than three characters. */
static bool
is_accepted(char c)
{
	return (is_alnum(c) || c == '.' || c == '-' || (c >= ':' && c <= '_'));
}

bool
bk_bookie_id_valid(const char *id)
{
	if (id[0] == '\0' || strcasecmp(id, "readonly") == 0)
		return (false);
	for (const char *p = id; *p != '\0'; p++)
		if (!is_accepted(*p))
			return (false);
	return (true);
}

bool
bk_bookie_id_strict(const char *id)
{
	if (!bk_bookie_id_valid(id) || strcmp(id, ".") == 0 ||
	    strcmp(id, "..") == 0)
		return (false);
	for (const char *p = id; *p != '\0'; p++)
		if (!is_alnum(*p) && strchr("._:-", *p) == NULL)
			return (false);
	return (true);
}
