/* config_apply.c - sets options from config files and environment variables. */
#include "base/log/log.h"
#include "base/text/text.h"
#include "config/opt/common.h"
#include "config/opt/config_table.h"
#include "config/opt/opt_impl.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

bool
bk_config_variable(const char *variable, struct bk_config_line *line)
{
	const char *text = getenv(variable), *value, *why;

	if (text == NULL)
		return (false);
	/* Remove quotes and a trailing carriage return from the value. An
	 * environment variable often contains them if it was set from a file,
	 * such as a DOS text file. */
	if ((value = bk_text_unquote(bk_opt_keep(text), &why)) == NULL)
		value = text;
	*line = (struct bk_config_line){variable, value, text, variable};
	return (*value != '\0');
}

int
bk_config_set(struct bk_opt *o, const struct bk_config_line *line,
    enum bk_opt_origin origin, const char **why)
{
	const char *value = line->value;

	if (value == NULL ? o->kind != BK_OPT_FLAG : *value == '\0') {
		*why = "needs a value";
		return (-1);
	}
	return (bk_opt_set_typed(o, bk_opt_keep(value), line->literal, origin,
	    bk_opt_keep(line->where), why));
}

/* Return whether `path` is in the home directory, and this user cannot enter that. */
static bool
is_in_closed_home(const char *path, const char *home)
{
	size_t len = strlen(home);
	char inside[PATH_MAX + 2];
	struct stat st;

	while (len > 0 && home[len - 1] == '/')
		len--;
	if (strncmp(path, home, len) != 0 || path[len] != '/')
		return (false);
	(void)snprintf(inside, sizeof(inside), "%s/.", home);
	return (
	    stat(inside, &st) == -1 && (errno == EACCES || errno == ENOTDIR));
}

void
bk_config_user(char path[PATH_MAX])
{
	const char *base = getenv("XDG_CONFIG_HOME");
	const char *home = getenv("HOME");
	int n = 0;

	/* The XDG specification says to ignore relative paths. */
	if (base != NULL && *base == '/')
		n = snprintf(path, PATH_MAX, "%s/bk/config", base);
	else if (home != NULL && *home == '/')
		n = snprintf(path, PATH_MAX, "%s/.config/bk/config", home);
	if (n <= 0 || n >= PATH_MAX ||
	    (home != NULL && is_in_closed_home(path, home)))
		path[0] = '\0';
}

bool
bk_config_is_port(const char *instance)
{
	return (instance[strspn(instance, "0123456789")] == '\0');
}

static const char *scope;

void
bk_config_set_self(const char *program)
{
	scope = program;
}

const char *
bk_config_self(void)
{
	static char self[128];

	if (bk_common.instance == NULL)
		return (scope != NULL ? scope : bk_log_program());
	(void)snprintf(self, sizeof(self), "%s@%s", bk_log_program(),
	    bk_common.instance);
	return (self);
}

int
bk_config_apply(const struct bk_program *p, const char *who)
{
	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next) {
		struct bk_opt *o = bk_opt_find(p, e->setting->name);
		const char *why = "invalid setting";

		if (o != NULL && (o->flags & BK_OPT_CONFIG) != 0 &&
		    bk_config_applies(e, who) &&
		    bk_config_set(o, &e->line, e->origin, &why) == -1) {
			bk_log(BK_LOG_ERROR, "%s: %s: %s", e->line.where,
			    e->line.name, why);
			return (-1);
		}
	}
	return (0);
}
