/*
 * cookie.c - fuzzes the cookie decoder. A valid cookie must still match itself
 * after encoding and decoding again.
 */
#include "meta/bookie/registry.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_cookie c, again;
	struct bk_buf out;

	if (bk_cookie_decode((struct bk_bytes){data, size}, &c) != BK_OK)
		return (0);
	bk_buf_init(&out);
	if (bk_cookie_encode(&c, &out) != 0 ||
	    bk_cookie_decode((struct bk_bytes){bk_buf_head(&out),
				 bk_buf_len(&out)},
		&again) != BK_OK ||
	    !bk_cookie_same_owner(&c, &again) ||
	    strcmp(c.journal_dirs, again.journal_dirs) != 0 ||
	    strcmp(c.ledger_dirs, again.ledger_dirs) != 0 ||
	    (c.index_dirs != NULL &&
		strcmp(c.index_dirs, again.index_dirs) != 0))
		abort();
	bk_buf_fini(&out);
	bk_cookie_fini(&c);
	bk_cookie_fini(&again);
	return (0);
}
