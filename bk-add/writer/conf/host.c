/* host.c - provides the host name, which --host can replace. */
#include "bk-add/writer/conf/host.h"

#include "crypto/rights.h"

#include <limits.h>
#include <unistd.h>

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
	/* After an unset shell variable, the next option would become the name. */
	if (!bk_host_name_valid(name))
		return (false);
	replacement = name;
	return (true);
}
