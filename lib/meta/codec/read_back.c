/* read_back.c - checks the output of an encoder with its decoder. */
#include "meta/codec/read_back.h"

#include <errno.h>

int
bk_read_back(struct bk_buf *out, size_t before, int rc,
    bk_trial_decode_fn *decode)
{
	if (rc == 0) {
		enum bk_status status =
		    decode((struct bk_bytes){bk_buf_head(out) + before,
			bk_buf_len(out) - before});

		if (status == BK_OK)
			return (0);
		errno = status == BK_ENOMEM ? ENOMEM : EINVAL;
	}
	out->end = out->start + before;
	return (-1);
}

enum bk_status
bk_encoder_error(void)
{
	return (errno == EINVAL ? BK_EINVAL : BK_ENOMEM);
}
