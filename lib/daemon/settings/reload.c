/* reload.c - compares a daemon's reloaded settings with those of its start. */
#include "daemon/settings/reload.h"

#include "base/log/log.h"
#include "config/opt/config.h"
#include "daemon/settings/guards.h"

#include <string.h>

static const char *const *live_settings;

/* The value of a setting. The option parser never frees strings or lists. */
struct value {
	int64_t number;
	const char *text;
	struct bk_opt_list list;
};

/* The values at startup, in the order of bk_settings. */
static struct value initial[BK_SETTINGS_MAX];

static bool
is_live(const char *name)
{
	const char *const *live = live_settings;

	while (*live != NULL && strcmp(*live, name) != 0)
		live++;
	return (*live != NULL || bk_guards_is_setting(name));
}

static struct value
value_of(const struct bk_opt *o)
{
	struct value v = {.text = ""};

	if (o->kind == BK_OPT_LIST)
		v.list = *(const struct bk_opt_list *)o->value;
	else if (o->kind == BK_OPT_FLAG)
		v.number = *(const bool *)o->value;
	else if (o->kind != BK_OPT_TEXT)
		v.number = *(const int64_t *)o->value;
	else if (*(const char **)o->value != NULL)
		v.text = *(const char **)o->value;
	return (v);
}

static bool
is_same(const struct value *a, const struct value *b)
{
	if (a->number != b->number || strcmp(a->text, b->text) != 0 ||
	    a->list.n != b->list.n)
		return (false);
	for (size_t i = 0; i < a->list.n; i++)
		if (strcmp(a->list.values[i], b->list.values[i]) != 0)
			return (false);
	return (true);
}

static struct value *
initial_value(const struct bk_opt *o)
{
	return (&initial[bk_setting_find(o->name) - bk_settings]);
}

void
bk_reload_init(const struct bk_program *p, const char *const *live)
{
	live_settings = live;
	for (const struct bk_opt *o = p->opts; o->name != NULL; o++)
		if ((o->flags & BK_OPT_CONFIG) != 0)
			*initial_value(o) = value_of(o);
}

static void
report_change(const struct bk_opt *o)
{
	struct value now = value_of(o);

	/* A member of bk_common keeps its value if no source sets it any more,
	 * so that a truncated or missing configuration file does not remove the
	 * daemon's access control. */
	if (o->origin == BK_FROM_DEFAULT &&
	    (*now.text != '\0' || (o->kind == BK_OPT_FLAG && now.number != 0)))
		bk_log(BK_LOG_WARNING,
		    "%s: the setting was removed, but stays in effect until "
		    "the daemon is restarted",
		    o->name);
	else if (!is_live(o->name) && !is_same(&now, initial_value(o)))
		bk_log(BK_LOG_WARNING,
		    "%s: the new value takes effect only when the daemon is "
		    "restarted",
		    o->name);
}

int
bk_reload_options(const struct bk_program *p, int argc, char **argv,
    struct bk_common *common)
{
	struct bk_common running = bk_common;
	int r = bk_opt_reload(p, argc, argv);

	for (const struct bk_opt *o = p->opts; r == 0 && o->name != NULL; o++)
		if ((o->flags & BK_OPT_CONFIG) != 0)
			report_change(o);
	*common = bk_common;
	bk_common = running;
	return (r);
}

void
bk_reload_report_failure(void)
{
	bk_log(BK_LOG_WARNING,
	    "reload failed; the previous settings and rights still apply");
}
