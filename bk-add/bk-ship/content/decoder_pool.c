/* decoder_pool.c - shares a limited amount of memory among the decoders. */
#include "bk-add/bk-ship/content/content_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "loop/core/loop.h"

#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

/* The memory for all decoders. A larger decoder runs alone. */
#define DECODERS_MEMORY (48 << 20)
/* A file whose log accepts nothing for this long must not hold up the others. */
#define TURN_TIMEOUT (10 * BK_SECOND)

/* All decoders, starting with the one that was used last. */
static LIST_HEAD(, content_decoder) decoders;

void
content_drop_decoder(struct content *c)
{
	if (c->decoder == NULL)
		return;
	(void)ZSTD_freeDStream(c->decoder->zstd);
	lzma_end(&c->decoder->xz);
	(void)BZ2_bzDecompressEnd(&c->decoder->bzip2);
	LIST_REMOVE(c->decoder, link);
	free(c->decoder);
	c->decoder = NULL;
}

void
content_require_memory(const struct content *c, bool has_memory)
{
	if (has_memory)
		return;
	bk_log(BK_LOG_ERROR,
	    "%s: not enough memory to decompress the file; the next run tries again",
	    c->path);
	_exit(EX_OSERR);
}

static bool
has_turn(const struct content_decoder *d)
{
	return (d->has_turn && bk_clock_now() - d->used < TURN_TIMEOUT);
}

static size_t
memory_of_turns(void)
{
	const struct content_decoder *d;
	size_t total = 0;

	LIST_FOREACH(d, &decoders, link)
		total += has_turn(d) ? d->owner->decoder_size : 0;
	return (total);
}

/* Drop the decoders without a turn that exceed the limit, except for the `spared`
 * latest. */
static void
trim_decoders(int spared)
{
	size_t total = memory_of_turns();
	struct content_decoder *d, *next;

	LIST_FOREACH_SAFE(d, &decoders, link, next) {
		if (has_turn(d))
			continue;
		total += d->owner->decoder_size;
		if (spared-- <= 0 && total > DECODERS_MEMORY)
			content_drop_decoder(d->owner);
	}
}

struct content_decoder *
content_use_decoder(struct content *c)
{
	struct content_decoder *d = c->decoder;

	if (d != NULL) {
		LIST_REMOVE(d, link);
		d->has_turn = has_turn(d);
	} else {
		/* Spare the latest decoder, whose file may be compared with this one. */
		trim_decoders(1);
		c->decoder = d = xcalloc(1, sizeof(*d));
		d->owner = c;
		d->at_boundary = true;
	}
	LIST_INSERT_HEAD(&decoders, d, link);
	d->used = bk_clock_now();
	return (d);
}

bool
content_take_turn(struct content *c)
{
	size_t others;

	if (!content_has_decoder(c) ||
	    (c->decoder != NULL && has_turn(c->decoder)))
		return (true);
	others = memory_of_turns();
	if (others > 0 && others + c->decoder_size > DECODERS_MEMORY)
		return (false);
	content_use_decoder(c)->has_turn = true;
	trim_decoders(0);
	return (true);
}

void
content_end_turn(struct content *c)
{
	if (c != NULL && c->decoder != NULL)
		c->decoder->has_turn = false;
}
