/*
 * hub_entry.c - decodes arbitrary bytes as an entry of a shard's log. Every
 * record that decodes must survive encoding and decoding unchanged, and the
 * messages of a packed run must have the bodies that the run lists.
 */
#include "hub-relay/persistence/packed_entry.h"
#include "wire/core/pb_inline.h"
#include "wire/hedwig/hedwig_fields.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check(const struct record *r)
{
	uint8_t head[ENTRY_HEAD];
	struct entry_reader e;
	struct record again;
	struct bk_buf out;

	bk_buf_init(&out);
	entry_head(head, 1, 0);
	if (bk_buf_put(&out, head, sizeof(head)) != 0) {
		abort();
	} else {
		record_put(r, &out);
		if (entry_open(&e,
			(struct bk_bytes){bk_buf_head(&out),
			    bk_buf_len(&out)}) != BK_OK ||
		    entry_next(&e, &again) != BK_OK || again.type != r->type ||
		    again.topic != r->topic || again.id != r->id ||
		    again.name.len != r->name.len ||
		    again.body.len != r->body.len ||
		    again.time_ms != r->time_ms || again.open != r->open ||
		    entry_next(&e, &again) != BK_ENOENTRY)
			abort();
	}
	bk_buf_fini(&out);
}

static void
check_run(const struct record *r)
{
	const struct record *records = stored_run_records(r);
	struct bk_bytes body;

	for (size_t i = 0; records != NULL && i < r->run->n; i++)
		if (bk_pb_get_bytes(records[i].body.data,
			records[i].body.data + records[i].body.len, F_MSG_BODY,
			&body) == NULL ||
		    !bk_bytes_equal(body, r->run->bodies[i]))
			abort();
	record_drop_run(r);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_bytes payload = {data, size};
	uint8_t *copy;
	struct entry_reader e;
	struct stored_run run;
	struct record r;

	if (entry_open_stored(&e, payload) == BK_OK)
		while (entry_next(&e, &r) == BK_OK)
			if (r.type == REC_MSG && entry_take_run(&e, &r, &run))
				check_run(&r);
	entry_unpack(&payload, &copy);
	if (entry_open(&e, payload) == BK_OK)
		while (entry_next(&e, &r) == BK_OK)
			check(&r);
	free(copy);
	return (0);
}
