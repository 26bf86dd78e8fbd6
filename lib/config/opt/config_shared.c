/* config_shared.c - finds out whether all programs share the value of a setting. */
#include "config/opt/config_table.h"
#include "config/opt/opt_impl.h"

#include <string.h>

bool
bk_config_is_shared(const char *name, const char *value)
{
	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next)
		if (*e->scope == '\0' && e->line.value != NULL &&
		    strcmp(e->setting->name, name) == 0 &&
		    (value == NULL ||
			strcmp(bk_opt_expand_home(e->line.value), value) == 0))
			return (true);
	return (false);
}
