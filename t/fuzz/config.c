/*
 * config.c - fuzzes the configuration file parser.
 *
 * An "include" line in the input must not read real files. Relative paths are
 * therefore resolved in a directory that does not exist, and inputs that might
 * name another directory are skipped.
 */
#include "config/opt/config.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int
set(void *arg, const struct bk_config_line *line, const char **why)
{
	(void)arg;
	*why = "is refused";
	if (*line->name == '\0' || *line->where == '\0' ||
	    (line->value != NULL && strpbrk(line->value, "\r\n") != NULL))
		abort();
	return (strcmp(line->name, "no") == 0 ? -1 : 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char why[256];

	/*
	 * Skip an input that might include a file from another directory. That
	 * needs the word "include" and a "/" or "~". The word may be in any
	 * letter case, and in UTF-8 or UTF-16, so look only for its letter "u".
	 */
	if ((memchr(data, 'u', size) != NULL ||
		memchr(data, 'U', size) != NULL) &&
	    (memchr(data, '/', size) != NULL ||
		memchr(data, '~', size) != NULL))
		return (0);
	(void)bk_config_text((const char *)data, size, "/nonexistent/config",
	    set, NULL, why, sizeof(why));
	return (0);
}
