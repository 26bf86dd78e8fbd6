/* http_gunzip.c - passes the blocks of an evbuffer to ISA-L. */
#include "bk-add/bk-listen/http_gunzip.h"

#include "base/xalloc.h"

#include <event2/buffer.h>
#include <isa-l/igzip_lib.h>
#include <stdlib.h>
#include <sys/param.h>

/* ISA-L 2.30 cannot resume inside the optional fields of a member's header, so it gets this
 * much of the member in one piece. */
#define HEADER_MAX ((size_t)4096)

struct gunzip {
	struct inflate_state z;
	uint8_t output[65536];
};

static enum bk_status
inflate_member(struct gunzip *g, struct evbuffer *in, struct evbuffer *out,
    size_t max)
{
	struct inflate_state *z = &g->z;

	isal_inflate_init(z);
	z->crc_flag = ISAL_GZIP;
	for (size_t wanted = HEADER_MAX; z->block_state != ISAL_BLOCK_FINISH;
	     wanted = 1) {
		size_t len = MAX(evbuffer_get_contiguous_space(in),
			   MIN(evbuffer_get_length(in), wanted)),
		       produced;

		z->next_in = evbuffer_pullup(in, (ev_ssize_t)len);
		xcheck(z->next_in == NULL && len > 0);
		z->avail_in = (uint32_t)len;
		z->next_out = g->output;
		z->avail_out = sizeof(g->output);
		if (isal_inflate(z) != ISAL_DECOMP_OK)
			return (BK_EPROTO);
		produced = sizeof(g->output) - z->avail_out;
		if (produced == 0 && z->avail_in == len &&
		    z->block_state != ISAL_BLOCK_FINISH)
			return (BK_EPROTO);
		if (produced > max - evbuffer_get_length(out))
			return (BK_ETOOBIG);
		(void)evbuffer_drain(in, len - z->avail_in);
		xcheck(evbuffer_add(out, g->output, produced));
	}
	return (BK_OK);
}

enum bk_status
http_gunzip(struct evbuffer *in, struct evbuffer *out, size_t max)
{
	struct gunzip *g = xcalloc(1, sizeof(*g));
	enum bk_status status = BK_OK;

	while (status == BK_OK && evbuffer_get_length(in) > 0)
		status = inflate_member(g, in, out, max);
	free(g);
	return (status);
}
