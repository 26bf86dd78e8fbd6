/* gate_owner.c - names and lists the nodes of sessions' owners. */
#include "meta/gate/gate_owner.h"

#include "meta/zk/zk_link.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_DIGITS (2 * (size_t)BK_PUBLIC_KEY)

void
bk_gate_owner_path(const char *root, const struct bk_gate_owner *o,
    char path[BK_PATH_MAX + 1])
{
	char key[KEY_DIGITS + 1];

	(void)snprintf(path, BK_PATH_MAX + 1, "%s" BK_ZK_FENCE "%" PRIx64 "-%s",
	    root, o->session,
	    sodium_bin2hex(key, sizeof(key), o->key, sizeof(o->key)));
}

static bool
parse(const char *text, struct bk_gate_owner *o)
{
	char *rest;

	o->session = strtoull(text, &rest, 16);
	return (*rest == '-' && strlen(rest + 1) == KEY_DIGITS &&
	    sodium_hex2bin(o->key, sizeof(o->key), rest + 1, KEY_DIGITS, NULL,
		NULL, NULL) == 0);
}

enum bk_status
bk_gate_owners_each(struct bk_meta *meta, const char *root,
    bk_gate_owner_fn *fn, void *arg)
{
	char prefix[BK_PATH_MAX + 1];
	struct bk_gate_owner owner;
	enum bk_status status;
	struct bk_node top;
	size_t len;

	(void)snprintf(prefix, sizeof(prefix), "%s" BK_ZK_FENCE, root);
	len = strlen(prefix + 1);
	/* Another gate may have begun a session that this server has not applied yet. */
	bk_meta_sync(meta, "/", bk_meta_ignore, NULL);
	status = bk_node_children(meta, "/", BK_NO_WATCH, &top);
	for (size_t i = 0; status == BK_OK && i < top.nchildren; i++)
		if (strncmp(top.children[i], prefix + 1, len) == 0 &&
		    parse(top.children[i] + len, &owner))
			status = fn(arg, &owner);
	bk_node_fini(&top);
	return (status);
}
