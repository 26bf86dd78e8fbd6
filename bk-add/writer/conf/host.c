/* host.c - provides the host name, which --host can replace. */
#include "bk-add/writer/conf/host.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define HOST_CHARACTERS \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

static const char *replacement;

const char *
host_name(void)
{
	static char name[HOST_NAME_MAX + 1];

	if (replacement != NULL)
		return (replacement);
	(void)gethostname(name, sizeof(name) - 1);
	return (name);
}

bool
host_set_name(const char *name)
{
	size_t len = strspn(name, HOST_CHARACTERS);

	/* After an unset shell variable, the next option would become the name. */
	if (len == 0 || len > HOST_MAX || name[len] != '\0' || *name == '-')
		return (false);
	replacement = name;
	return (true);
}
