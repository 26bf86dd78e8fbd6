/*
 * bookie_response.c - fuzzes the decoders for bookie responses and entry lists.
 */
#include "wire/bookie/bookie_msg.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/*
 * Check that a range of entry ids starts after the previous range, and that its
 * last id fits in an int64_t.
 */
static void
take_run(void *arg, int64_t first, int64_t count)
{
	int64_t *end = arg;

	if (first <= *end || count <= 0 || count - 1 > INT64_MAX - first)
		abort();
	*end = first + (count - 1);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_response resp;
	struct bk_buf out;
	int64_t end = -1;

	if (bk_response_decode(data, size, &resp) == BK_OK) {
		bk_buf_init(&out);
		(void)bk_response_encode(&resp, &out);
		bk_buf_fini(&out);
	}
	(void)bk_availability_read((struct bk_bytes){data, size}, take_run,
	    &end);
	return (0);
}
