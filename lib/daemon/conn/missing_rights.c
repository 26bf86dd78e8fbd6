/* missing_rights.c - finds and spells the rights that a peer lacks. */
#include "daemon/conn/missing_rights.h"

#include <bsd/string.h>
#include <stdio.h>
#include <string.h>

unsigned
bk_missing_rights(struct bk_server_conn *c, unsigned wanted,
    struct bk_bytes name)
{
	unsigned missing = 0;

	for (enum bk_right r = 0; r < BK_NRIGHTS; r++)
		if ((wanted & BK_RIGHT_BIT(r)) != 0 &&
		    !bk_server_conn_has_right(c, r, name))
			missing |= BK_RIGHT_BIT(r);
	return (missing);
}

static bool
contains_any(struct bk_bytes name, const char *characters)
{
	for (; *characters != '\0'; characters++)
		if (memchr(name.data, *characters, name.len) != NULL)
			return (true);
	return (false);
}

static void
append_right(enum bk_right right, struct bk_bytes name, char *out, size_t size)
{
	const char *quote = "";
	size_t len = strlcat(out, bk_right_name(right), size);

	if (!bk_right_takes_name(right) || name.len == 0 || len >= size)
		return;
	if (contains_any(name, " \t,#'\""))
		quote = contains_any(name, "\"") ? "'" : "\"";
	(void)snprintf(out + len, size - len, "=%s%.*s%s", quote, (int)name.len,
	    (const char *)name.data, quote);
}

static void
append_rights(unsigned rights, struct bk_bytes name, const char *separator,
    char *out, size_t size)
{
	while (rights != 0) {
		append_right((enum bk_right)__builtin_ctz(rights), name, out,
		    size);
		if ((rights &= rights - 1) != 0)
			(void)strlcat(out, separator, size);
	}
}

void
bk_hub_denial(unsigned rights, struct bk_bytes topic,
    char text[BK_HUB_DENIAL_SIZE])
{
	(void)strlcpy(text, "not permitted; this machine needs the right ",
	    BK_HUB_DENIAL_SIZE);
	append_rights(rights, topic, " ", text, BK_HUB_DENIAL_SIZE);
}

void
bk_right_phrase(unsigned rights, struct bk_bytes name, char *out, size_t size)
{
	(void)strlcpy(out,
	    (rights & (rights - 1)) == 0 ? "the right '" : "the rights '",
	    size);
	append_rights(rights, name, "' and '", out, size);
	(void)strlcat(out, "'", size);
}
