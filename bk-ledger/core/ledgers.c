/* ledgers.c - the records of many ledgers. */
#include "bk-ledger/core/ledgers.h"

#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define CHUNK 256 /* ledgers read at once */

/* One ledger of a chunk, as it was read. */
struct item {
	int64_t id;
	enum bk_status status;
	struct bk_ledger_meta meta;
	struct chunk *chunk;
};

struct chunk {
	struct item item[CHUNK];
	size_t n, answered;
	bool done;
};

static void
item_read(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct item *it = arg;
	struct chunk *c = it->chunk;

	(void)version;
	it->status = status;
	if (status == BK_OK && bk_ledger_meta_copy(&it->meta, m) != 0)
		it->status = BK_ENOMEM;
	c->done = ++c->answered == c->n;
}

static int
read_chunk(struct bk_session *s, struct chunk *c, ledgers_fn *fn, void *arg)
{
	int status = EX_OK;
	size_t i;

	for (i = 0; i < c->n; i++)
		bk_ledger_read(&s->tree, c->item[i].id, BK_NO_WATCH, item_read,
		    &c->item[i]);
	(void)bk_loop_run_until(s->loop, &c->done, BK_FOREVER);
	for (i = 0; i < c->n; i++) {
		struct item *it = &c->item[i];

		if (it->status == BK_OK) {
			fn(arg, it->id, &it->meta);
			bk_ledger_meta_fini(&it->meta);
		} else if (it->status != BK_ENOLEDGER) {
			status = bk_session_fail(it->status, "ledger %lld",
			    (long long)it->id);
		}
	}
	return (status);
}

int
ledgers_read(struct bk_session *s, const int64_t *ids, size_t n, ledgers_fn *fn,
    void *arg)
{
	struct chunk *c = malloc(sizeof(*c));
	int status = EX_OK, code;
	size_t i, k;

	if (c == NULL)
		return (
		    bk_session_fail(BK_ENOMEM, "cannot read ledger metadata"));
	for (i = 0; i < n; i += c->n) {
		memset(c, 0, sizeof(*c));
		c->n = n - i < CHUNK ? n - i : CHUNK;
		for (k = 0; k < c->n; k++) {
			c->item[k].id = ids[i + k];
			c->item[k].chunk = c;
		}
		code = read_chunk(s, c, fn, arg);
		status = code != EX_OK ? code : status;
	}
	free(c);
	return (status);
}
