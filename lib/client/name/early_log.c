/* early_log.c - reads a log's metadata during start-up, and decides how long it is used. */
#include "client/name/early_log.h"

#include "env/ahead.h"
#include "meta/store/node.h"

#include <string.h>

bool
bk_early_log_read(const struct bk_tree *tree, const char *name,
    struct bk_early_log *log)
{
	int64_t id;
	enum bk_status status;
	bool is_usable;

	*log = (struct bk_early_log){.name = name, .at.chain.id = -1};
	status = bk_named_log_stat(tree, name, &id, &log->name_stat);
	is_usable = status == BK_ENONODE;
	if (status == BK_OK)
		is_usable = bk_chain_open_with_lock(tree, id, &log->at,
				&log->is_locked) == BK_OK;
	log->time = bk_now(tree->meta->env);
	log->session = bk_meta_session(tree->meta);
	return (is_usable);
}

const struct bk_early_log *
bk_early_log_take(struct bk_client *c, const char *name)
{
	const struct bk_early_log *log = c->early_log;

	if (log == NULL || strcmp(log->name, name) != 0)
		return (NULL);
	if (!log->is_pinned)
		bk_early_log_drop(c);
	/* A new session may see a restored store, which reuses version numbers. */
	if (log->at.chain.id != -1 &&
	    log->session != bk_meta_session(c->tree->meta))
		return (NULL);
	return (log->is_pinned ||
		    bk_ahead_is_recent(c->tree->meta->env, log->time) ?
		log :
		NULL);
}

const struct bk_early_log *
bk_early_log_pin(struct bk_client *c, const char *name)
{
	struct bk_early_log *log = c->early_log;

	if (bk_early_log_take(c, name) == NULL || log->is_locked)
		return (NULL);
	log->is_pinned = true;
	c->early_log = log;
	return (log);
}

void
bk_early_log_drop(struct bk_client *c)
{
	c->early_log = NULL;
}
