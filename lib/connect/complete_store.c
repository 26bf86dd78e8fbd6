/*
 * complete_store.c - lists named logs, ledgers and bookies from the metadata
 * store, for shell completion.
 */
#include "config/opt/complete.h"

#include "client/name/named_log.h"
#include "config/opt/common.h"
#include "connect/runtime.h"

#include <inttypes.h>
#include <stdio.h>

/* Offer the children of a node, and free it. */
static void
offer_children(struct bk_node *node, const char *kind)
{
	for (size_t i = 0; i < node->nchildren; i++)
		bk_complete_offer(node->children[i], kind);
	bk_node_fini(node);
}

static enum bk_status
offer_ledger(void *arg, int64_t ledger_id)
{
	char id[24];

	(void)arg;
	(void)snprintf(id, sizeof(id), "%" PRId64, ledger_id);
	bk_complete_offer(id, "ledger");
	return (BK_OK);
}

void
bk_complete_from_store(const struct bk_program *p, unsigned kinds)
{
	struct bk_runtime_config config = {.cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file};
	struct bk_runtime *runtime;
	struct bk_node list;

	(void)p;
	if (bk_runtime_open(&config, &runtime) != BK_OK)
		return;
	if ((kinds & BK_COMPLETE_NAMES) != 0 &&
	    bk_named_logs_list(&runtime->client, &list) == BK_OK)
		offer_children(&list, "name");
	if ((kinds & BK_COMPLETE_LEDGERS) != 0)
		(void)bk_ledger_walk(&runtime->tree, offer_ledger, NULL);
	if ((kinds & BK_COMPLETE_BOOKIES) != 0 &&
	    bk_cookie_list(&runtime->tree, &list) == BK_OK)
		offer_children(&list, "bookie");
	bk_runtime_close(runtime);
}
