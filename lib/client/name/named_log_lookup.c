/* named_log_lookup.c - looks up a log's name, possibly during start-up. */
#include "client/name/named_log.h"

#include "env/ahead.h"

#include <string.h>

void
bk_named_log_look_up_early(struct bk_client *c, const char *name)
{
	struct bk_early_lookup *early = &c->early_lookup;

	early->status = bk_named_log_lookup(c->tree, name, &early->chain_id);
	early->time = bk_now(c->tree->meta->env);
	if (early->status == BK_OK || early->status == BK_ENONODE)
		early->name = name;
}

enum bk_status
bk_named_log_find(struct bk_client *c, const char *name, int64_t *chain_id)
{
	struct bk_early_lookup *early = &c->early_lookup;

	if (early->name == NULL || strcmp(early->name, name) != 0 ||
	    !bk_ahead_is_recent(c->tree->meta->env, early->time))
		return (bk_named_log_lookup(c->tree, name, chain_id));
	early->name = NULL;
	*chain_id = early->chain_id;
	return (early->status);
}
