/* shard.c - ledgers of hubs: which shard has one. */
#include "bk-ledger/core/call.h"

#include "meta/hub/hub_tree.h"

#include <inttypes.h>
#include <stdio.h>

/* The node that was read last: many ledgers of one shard follow each other. */
static struct {
	struct call_wait wait;
	bool read;
	int64_t number;
	enum bk_status status;
	struct bk_shard shard;
} last;

static void
got_node(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)arg;
	if (status == BK_OK)
		status = bk_shard_decode(reply->data, &last.shard);
	call_done(&last.wait, status);
}

static void
read_node(struct bk_session *s, int64_t number)
{
	char path[BK_PATH_MAX + 1];

	if (last.read && last.number == number)
		return;
	bk_shard_fini(&last.shard);
	last.read = true;
	last.number = number;
	last.wait = (struct call_wait){.session = s};
	(void)bk_shard_path(&s->tree, (uint32_t)number, path);
	bk_meta_get(s->meta, path, BK_NO_WATCH, got_node, NULL);
	last.status = call_result(&last.wait);
}

const char *
call_shard_owner(struct bk_session *s, int64_t ledger_id,
    const struct bk_ledger_meta *m)
{
	static char text[40];
	int64_t number = call_custom_id(m, BK_SHARD_KEY);
	bool held;

	if (number < 0 || number >= BK_SHARDS_MAX)
		return (NULL);
	read_node(s, number);
	held = last.status != BK_OK && last.status != BK_ENONODE;
	for (size_t i = 0; i < last.shard.nledgers; i++)
		held = held || last.shard.ledgers[i].ledger_id == ledger_id;
	(void)snprintf(text, sizeof(text), "shard %" PRId64 " of the hubs",
	    number);
	return (held ? text : NULL);
}
