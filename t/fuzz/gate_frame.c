/*
 * gate_frame.c - fuzzes the frames of a gate and its clients. An accepted call must have
 * valid paths, and encoding an accepted frame must give bytes that encode to themselves.
 */
#include "meta/gate/gate_wire.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool holds)
{
	if (!holds)
		abort();
}

static void
check_call(const struct bk_meta_call *call)
{
	require(call->kind != BK_META_CALL_END_GUEST && call->guest == 0);
	require(
	    bk_meta_path_valid(call->path) && call->data.len <= BK_NODE_MAX);
	require(call->watch.fn == NULL || bk_meta_call_reads(call));
	for (size_t i = 0; i < call->nops; i++)
		require(bk_meta_path_valid(call->ops[i].path));
}

static void
check_again(const struct bk_gate_frame *f)
{
	struct bk_buf first = {0}, second = {0};
	struct bk_gate_frame again;
	struct bk_bytes payload;

	require(bk_gate_encode(f, &first) == 0);
	payload =
	    (struct bk_bytes){bk_buf_head(&first) + 4, bk_buf_len(&first) - 4};
	require(bk_be32_get(bk_buf_head(&first)) == payload.len);
	require(bk_gate_decode(payload, &again) == BK_OK);
	require(bk_gate_encode(&again, &second) == 0);
	require(
	    bk_bytes_equal(bk_buf_content(&first), bk_buf_content(&second)));
	bk_gate_frame_fini(&again);
	bk_buf_fini(&first);
	bk_buf_fini(&second);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_bytes bytes = {data, size}, message;
	struct bk_gate_frame f;

	if (bk_gate_envelope.unwrap_request(bytes, &message))
		require(message.data + message.len == data + size);
	if (bk_gate_decode(bytes, &f) == BK_OK) {
		if (f.type == BK_GATE_CALL)
			check_call(f.call);
		check_again(&f);
	}
	bk_gate_frame_fini(&f);
	return (0);
}
