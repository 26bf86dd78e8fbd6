/* server_retention.c - takes the default retention from the gate or the configuration. */
#include "bk-ledger/backup/server_retention.h"

#include "config/opt/common.h"
#include "config/opt/config_table.h"

#include <bsd/string.h>

static bool
has_gate(const struct bk_runtime *s)
{
	return (strcmp(s->meta->kind, "gate") == 0);
}

bool
server_retention_applies(const struct bk_runtime *s)
{
	return (has_gate(s) || s->meta->dir != NULL);
}

/* A user's own file counts only for that user's private cluster. Otherwise a restore would
 * impose a personal limit on all writers. bk_config_next() cannot be used, because a personal
 * line would hide the server's. */
static const char *
setting(const char *name)
{
	const struct bk_config_entry *found = NULL;

	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next) {
		bool is_for_writers =
		    *e->scope == '\0' || strcmp(e->scope, "bk-add") == 0;
		bool is_personal =
		    e->origin == BK_FROM_USER && bk_common.cluster != NULL;
		bool is_less_specific = found != NULL &&
		    found->origin == e->origin && *found->scope != '\0' &&
		    *e->scope == '\0';

		if (strcmp(e->setting->name, name) == 0 &&
		    e->line.value != NULL && is_for_writers && !is_personal &&
		    !is_less_specific)
			found = e;
	}
	return (found != NULL ? found->line.value : "");
}

enum bk_status
server_retention_read(const struct bk_runtime *s,
    struct bk_default_retention *d)
{
	(void)strlcpy(d->keep_time, s->meta->keep_time, sizeof(d->keep_time));
	(void)strlcpy(d->keep_size, s->meta->keep_size, sizeof(d->keep_size));
	if (s->meta->dir != NULL) {
		(void)strlcpy(d->keep_time, setting("keep-time"),
		    sizeof(d->keep_time));
		(void)strlcpy(d->keep_size, setting("keep-size"),
		    sizeof(d->keep_size));
	}
	return (bk_default_retention_read(&s->tree, d));
}
