/* server_limits.c - applies the settings keep-size and keep-time of a gate's server. */
#include "bk-add/writer/append/server_limits.h"

#include "base/log/log.h"
#include "config/opt/opt.h"

/* An invalid setting sets no limit, so that no entry is lost to a mistake. */
static int64_t
parse(const char *name, enum bk_opt_kind kind, const char *text,
    bool *has_warned)
{
	int64_t limit = 0;
	struct bk_opt o = {.name = name,
	    .kind = kind,
	    .flags = BK_OPT_RETENTION | BK_OPT_NONE,
	    .value = &limit};
	const char *why;

	if (*text == '\0' ||
	    bk_opt_set(&o, text, BK_FROM_SYSTEM, "the server", &why) == 0)
		return (limit);
	if (!*has_warned)
		bk_log(BK_LOG_WARNING,
		    "ignoring the server's setting %s: '%s' %s", name, text,
		    why);
	*has_warned = true;
	return (0);
}

int64_t
server_limits_size(const struct bk_meta *m, const struct options *o)
{
	static bool has_warned;

	return (o->inherits_keep_size ?
		parse("keep-size", BK_OPT_SIZE, m->keep_size, &has_warned) :
		o->keep_size);
}

int64_t
server_limits_time(const struct bk_meta *m, const struct options *o)
{
	static bool has_warned;

	return (o->inherits_keep_time ?
		parse("keep-time", BK_OPT_TIME, m->keep_time, &has_warned) :
		o->keep_time);
}
