/* id_counter.c - reads and advances the cluster's ledger id counter. */
#include "bk-ledger/common/id_counter.h"

#include "base/clock.h"
#include "meta/ledger/tree_call.h"
#include "tool/connect/await.h"

#include <sysexits.h>

#define BLOCKS 16384 /* A restore skips up to this many blocks of 2^32 ids. */
/* Above this id no blocks are skipped, because JSON is exact only to 2^53. */
#define SPREAD_END (INT64_C(1) << 51)

struct reply {
	struct bk_await wait;
	int64_t *value;
};

static void
on_value(void *arg, enum bk_status status, int64_t value)
{
	struct reply *r = arg;

	*r->value = value;
	bk_await_done(&r->wait, status);
}

static int
await_reply(struct bk_session *s, struct reply *r)
{
	enum bk_status status = bk_await(&r->wait, s->loop);

	return (status == BK_OK ? EX_OK :
				  bk_session_fail(status, "ledger id counter"));
}

int
id_counter_read(struct bk_session *s, int64_t *counter)
{
	struct reply r = {0};

	r.value = counter;
	bk_id_counter_read(&s->tree, on_value, &r);
	return (await_reply(s, &r));
}

int
id_counter_advance(struct bk_session *s, int64_t id)
{
	struct reply r = {.value = &id};

	/* A backup does not record earlier restores of it. The clock makes each
	 * restore continue in a different block of ids. */
	if (bk_idgen_is_long(&s->tree) && id < SPREAD_END)
		id += (bk_wall_ms() % BLOCKS) << 32;
	bk_id_counter_advance(&s->tree, id, on_value, &r);
	return (await_reply(s, &r));
}
