/* call_index.c - finds an outstanding protocol v2 request by ledger, entry and operation. */
#include "loop/rpc/rpc_impl.h"

/* An unkeyed hash is enough. The ids come from this client's own requests, so a
 * peer cannot force collisions. */
static uint64_t
hash_of(int64_t ledger_id, int64_t entry_id, enum bk_op op)
{
	constexpr uint64_t factor = UINT64_C(0x9e3779b97f4a7c15);
	uint64_t h = (uint64_t)ledger_id * factor;

	h ^= (uint64_t)entry_id + (uint64_t)op;
	return (h * factor | 1);
}

int
bk_call_index_add(struct bk_link *link, struct bk_rpc_call *call)
{
	struct bk_hash_slot *slot = bk_hash_table_add(&link->index,
	    hash_of(call->ledger_id, call->entry_id, call->op));

	if (slot == NULL)
		return (-1);
	slot->item = call;
	call->index = link;
	return (0);
}

void
bk_call_index_remove(struct bk_rpc_call *call)
{
	uint64_t hash = hash_of(call->ledger_id, call->entry_id, call->op);
	struct bk_hash_slot *slot = NULL;

	if (call->index == NULL)
		return;
	do
		slot = bk_hash_table_find(&call->index->index, hash, slot);
	while (slot->item != call);
	bk_hash_table_remove(&call->index->index, slot);
	call->index = NULL;
}

struct bk_rpc_call *
bk_call_index_find(const struct bk_link *link, int64_t ledger_id,
    int64_t entry_id, enum bk_op op)
{
	uint64_t hash = hash_of(ledger_id, entry_id, op);
	struct bk_hash_slot *slot = NULL;

	while ((slot = bk_hash_table_find(&link->index, hash, slot)) != NULL) {
		struct bk_rpc_call *call = slot->item;

		if (call->ledger_id == ledger_id &&
		    call->entry_id == entry_id && call->op == op)
			return (call);
	}
	return (NULL);
}
