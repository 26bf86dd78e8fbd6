/*
 * order.c - fuzzes the decoder for bookie admin commands. A valid command must
 * survive encoding and decoding again.
 */
#include "meta/bookie/admin_cmd.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_admin_cmd o, again, third;
	struct bk_buf out;

	if (bk_admin_cmd_decode((struct bk_bytes){data, size}, &o) != BK_OK)
		return (0);
	bk_buf_init(&out);
	if (bk_admin_cmd_encode(&o, &out) != 0 ||
	    bk_admin_cmd_decode((struct bk_bytes){bk_buf_head(&out),
				    bk_buf_len(&out)},
		&again) != BK_OK ||
	    again.state != o.state)
		abort();
	/*
	 * The first encoding may have replaced control characters with spaces,
	 * so the decoded strings can differ from the input. Check that a second
	 * round trip changes nothing.
	 */
	bk_buf_consume(&out, bk_buf_len(&out));
	if (bk_admin_cmd_encode(&again, &out) != 0 ||
	    bk_admin_cmd_decode((struct bk_bytes){bk_buf_head(&out),
				    bk_buf_len(&out)},
		&third) != BK_OK ||
	    strcmp(third.verb, again.verb) != 0 ||
	    strcmp(third.arg, again.arg) != 0 ||
	    strcmp(third.text, again.text) != 0)
		abort();
	bk_buf_fini(&out);
	return (0);
}
