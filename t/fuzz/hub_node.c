/*
 * hub_node.c - decodes arbitrary bytes as the hubs' nodes in the metadata
 * store. Any input that decodes must survive encoding and decoding unchanged.
 */
#include "meta/hub/hub_tree.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct bk_bytes
bytes_of(const struct bk_buf *b)
{
	return ((struct bk_bytes){bk_buf_head(b), bk_buf_len(b)});
}

static void
check_shard(struct bk_bytes data)
{
	struct bk_shard s, again;
	struct bk_buf out;

	if (bk_shard_decode(data, &s) != BK_OK)
		return;
	bk_buf_init(&out);
	if (bk_shard_encode(&s, &out) != 0 ||
	    bk_shard_decode(bytes_of(&out), &again) != BK_OK ||
	    again.epoch != s.epoch || again.next != s.next ||
	    again.nledgers != s.nledgers || strcmp(again.owner, s.owner) != 0)
		abort();
	for (size_t i = 0; i < s.nledgers; i++)
		if (bk_shard_find(&again, s.ledgers[i].last) !=
		    &again.ledgers[i])
			abort();
	bk_buf_fini(&out);
	bk_shard_fini(&again);
	bk_shard_fini(&s);
}

static void
check_region(struct bk_bytes data)
{
	struct bk_region r, again;
	struct bk_buf out;

	if (bk_region_decode(data, &r) != BK_OK)
		return;
	bk_buf_init(&out);
	if (bk_region_encode(&r, &out) != 0 ||
	    bk_region_decode(bytes_of(&out), &again) != BK_OK ||
	    memcmp(again.key, r.key, sizeof(r.key)) != 0 ||
	    strcmp(again.name, r.name) != 0 || again.nshards != r.nshards ||
	    bk_region_shard(&r, data) >= r.nshards)
		abort();
	bk_buf_fini(&out);
}

static void
check_hub(struct bk_bytes data)
{
	struct bk_hub_info h, again;
	struct bk_buf out;

	if (bk_hub_info_decode(data, &h) != BK_OK)
		return;
	bk_buf_init(&out);
	if (bk_hub_info_encode(&h, &out) != 0 ||
	    bk_hub_info_decode(bytes_of(&out), &again) != BK_OK ||
	    strcmp(again.id, h.id) != 0 || strcmp(again.tcp, h.tcp) != 0 ||
	    strcmp(again.unix_path, h.unix_path) != 0 || again.pid != h.pid)
		abort();
	bk_buf_fini(&out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_bytes bytes = {data, size};

	check_shard(bytes);
	check_region(bytes);
	check_hub(bytes);
	return (0);
}
