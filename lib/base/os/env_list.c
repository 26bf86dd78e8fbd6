/* env_list.c - reads the environment variables in which systemd passes a list. */
#include "base/os/env_list.h"

#include <stdlib.h>
#include <string.h>

bool
bk_env_item(const char *variable, size_t index, char *item, size_t size)
{
	const char *rest = getenv(variable);
	size_t len;

	*item = '\0';
	for (; rest != NULL && index > 0; index--)
		if ((rest = strchr(rest, ':')) != NULL)
			rest++;
	if (rest == NULL)
		return (false);
	if ((len = strcspn(rest, ":")) < size) {
		memcpy(item, rest, len);
		item[len] = '\0';
	}
	return (true);
}

const char *
bk_state_dir(const char *name, char dir[static PATH_MAX])
{
	static const char variable[] = "STATE_DIRECTORY";

	for (size_t i = 0; bk_env_item(variable, i, dir, PATH_MAX); i++)
		if (*dir == '/' && strcmp(strrchr(dir, '/') + 1, name) == 0)
			return (dir);
	(void)bk_env_item(variable, 0, dir, PATH_MAX);
	return (*dir == '/' ? dir : NULL);
}
