/* server_limits.c - applies the settings keep-size and keep-time of the cluster's server. */
#include "bk-add/writer/append/server_limits.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "meta/ledger/default_retention.h"

#include <bsd/string.h>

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

enum bk_status
server_limits_get(const struct bk_runtime *s, const struct options *o,
    int64_t *bytes, int64_t *age_ms)
{
	static bool has_warned_size, has_warned_time;
	struct bk_default_retention d;
	enum bk_status status = BK_OK;
	int64_t age = o->keep_time;

	(void)strlcpy(d.keep_time, s->meta->keep_time, sizeof(d.keep_time));
	(void)strlcpy(d.keep_size, s->meta->keep_size, sizeof(d.keep_size));
	/* A writer that opens the embedded store has no gate to read the node for it. */
	if (s->meta->dir != NULL &&
	    (o->inherits_keep_size || o->inherits_keep_time))
		status = bk_default_retention_read(&s->tree, &d);
	*bytes = o->keep_size;
	if (o->inherits_keep_size)
		*bytes = parse("keep-size", BK_OPT_SIZE, d.keep_size,
		    &has_warned_size);
	if (o->inherits_keep_time)
		age = parse("keep-time", BK_OPT_TIME, d.keep_time,
		    &has_warned_time);
	*age_ms = age / BK_MS;
	return (status);
}
