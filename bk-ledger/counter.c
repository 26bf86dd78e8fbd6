/* counter.c - blocking calls for the ledger id counter. */
#include "bk-ledger/counter.h"
#include "bk-ledger/call.h"

#include <sysexits.h>

struct reply {
	struct call_wait wait;
	int64_t value;
};

static void
on_value(void *arg, enum bk_status status, int64_t value)
{
	struct reply *r = arg;

	r->value = value;
	call_done(&r->wait, status);
}

static int
await_value(struct reply *r, int64_t *value)
{
	enum bk_status status = call_result(&r->wait);

	*value = r->value;
	return (status == BK_OK ? EX_OK :
				  bk_session_fail(status, "ledger id counter"));
}

int
counter_read(struct bk_session *s, int64_t *counter)
{
	struct reply r = {.wait = {.session = s}};

	bk_id_counter_read(&s->tree, on_value, &r);
	return (await_value(&r, counter));
}

int
counter_advance(struct bk_session *s, int64_t *id)
{
	struct reply r = {.wait = {.session = s}};

	bk_id_counter_advance(&s->tree, *id, on_value, &r);
	return (await_value(&r, id));
}
