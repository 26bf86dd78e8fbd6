/* id_counter.c - reads and advances the cluster's ledger id counter. */
#include "bk-ledger/common/id_counter.h"

#include "base/clock.h"
#include "bk-ledger/common/await_value.h"
#include "meta/ledger/tree_call.h"

#include <sysexits.h>

/* After a restore from a backup, the id counter skips up to this many blocks of
 * 2^32 ids. */
#define BLOCKS 16384
/* At or above this id, the counter no longer skips blocks of ids after a
 * restore. This keeps ids under 2^53, the limit of exact integers in many JSON
 * parsers. */
#define SPREAD_END (INT64_C(1) << 51)

static int
await_counter(struct bk_session *s, struct value_await *r)
{
	enum bk_status status = bk_await(&r->wait, s->loop);

	return (status == BK_OK ?
		EX_OK :
		bk_session_fail(status, "cannot access the ledger id counter"));
}

int
id_counter_read(struct bk_session *s, int64_t *counter)
{
	struct value_await r = {0};
	int code;

	bk_id_counter_read(&s->tree, await_number, &r);
	code = await_counter(s, &r);
	*counter = r.number;
	return (code);
}

int
id_counter_advance(struct bk_session *s, int64_t id)
{
	struct value_await r = {0};

	/* Skip a number of ids that depends on the clock. If the same backup is
	 * restored twice, the two restores then issue different ids. */
	if (bk_idgen_is_long(&s->tree) && id < SPREAD_END)
		id += (bk_wall_ms() % BLOCKS) << 32;
	bk_id_counter_advance(&s->tree, id, await_number, &r);
	return (await_counter(s, &r));
}
