/*
 * config.c - fuzzes the configuration file parser. The input cannot include
 * real files: its base directory does not exist, and inputs that could include
 * another path are skipped.
 */
#include "tool/opt/config.h"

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

	/* Every spelling of "include" has the letter U, in every encoding. */
	if ((memchr(data, 'u', size) != NULL ||
		memchr(data, 'U', size) != NULL) &&
	    (memchr(data, '/', size) != NULL ||
		memchr(data, '~', size) != NULL))
		return (0);
	(void)bk_config_text((const char *)data, size, "/nonexistent/config",
	    set, NULL, why, sizeof(why));
	return (0);
}
