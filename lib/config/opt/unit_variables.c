/* unit_variables.c - finds misspelled variables in the settings file of a systemd unit. */
#include "base/log/log.h"
#include "config/opt/opt_impl.h"
#include "config/opt/suggest.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The unit lists here, with commas, the variables that its command line uses. */
#define LIST "BK_UNIT_VARIABLES"
#define NAMES_MAX 16

static void
check_variable(const char *variable, const char *const *known)
{
	size_t len = strcspn(variable, "=");
	char upper[32] = "";
	const char *hint;

	if (len >= sizeof(upper))
		return;
	for (const char *const *name = known; *name != NULL; name++)
		if (strlen(*name) == len && memcmp(*name, variable, len) == 0)
			return;
	for (size_t i = 0; i < len; i++)
		upper[i] = (char)toupper((unsigned char)variable[i]);
	if (*(hint = bk_suggest(upper, "", known, sizeof(*known))) != '\0')
		bk_log(BK_LOG_WARNING, "the unit ignores the variable %.*s%s",
		    (int)len, variable, hint);
}

void
bk_opt_check_unit_variables(void)
{
	const char *known[NAMES_MAX + 1] = {NULL};
	char *list = bk_opt_keep(getenv(LIST));

	if (list == NULL)
		return;
	/* The commands that this program runs must not repeat the warnings. */
	(void)unsetenv(LIST);
	for (size_t i = 0; i < NAMES_MAX; i++)
		known[i] = strsep(&list, ",");
	for (char **variable = environ; *variable != NULL; variable++)
		check_variable(*variable, known);
}
