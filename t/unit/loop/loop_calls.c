/*
 * loop_calls.c - tests the table of outstanding requests: the ids (tickets)
 * that identify them, and their timeouts.
 */
#include "loop/rpc/calls.h"
#include "t/lib/tap.h"

#define MANY 1000

static void
no_reply(void *arg, const struct bk_response *resp)
{
	(void)arg;
	(void)resp;
}

static struct bk_rpc_call *
take(struct bk_calls *calls)
{
	struct bk_rpc_call *call = bk_calls_alloc(calls);

	call->cb = no_reply;
	return (call);
}

static void
test_tickets(void)
{
	struct bk_calls calls;
	struct bk_rpc_call *taken[MANY];
	struct bk_rpc_call *again;
	uint64_t old;
	bool found = true;

	tap_case("a ticket identifies one call and is not reused");
	bk_calls_init(&calls);
	for (int i = 0; i < MANY; i++)
		taken[i] = take(&calls);
	for (int i = 0; i < MANY; i++)
		found = found && taken[i]->ticket != 0 &&
		    bk_calls_find(&calls, taken[i]->ticket) == taken[i];
	ok(found, "each of many tickets finds its call");
	ok(bk_calls_find(&calls, 0) == NULL, "ticket 0 is invalid");
	ok(bk_calls_find(&calls, UINT64_MAX) == NULL,
	    "an out-of-range ticket is invalid");

	old = taken[3]->ticket;
	bk_calls_release(&calls, taken[3]);
	ok(bk_calls_find(&calls, old) == NULL,
	    "the ticket of a released call is invalid");
	again = take(&calls);
	ok(again == taken[3], "the slot is used again");
	ok(bk_calls_find(&calls, old) == NULL, "the old ticket stays invalid");
	ok(bk_calls_find(&calls, again->ticket) == again,
	    "the new ticket is valid");
	bk_calls_fini(&calls);
}

static void
test_rounding(void)
{
	static const int64_t timeouts[] = {1, 31, 33, 1000, BK_MS, BK_SECOND,
	    5 * BK_SECOND, 3600 * BK_SECOND};
	struct bk_calls calls;
	struct bk_rpc_call *call;
	bool close = true;
	int64_t late;

	tap_case("timeouts are rounded up by at most a sixteenth");
	bk_calls_init(&calls);
	is_int(bk_calls_next_deadline(&calls), BK_FOREVER,
	    "an empty table has no deadline");
	for (size_t i = 0; i < sizeof(timeouts) / sizeof(timeouts[0]); i++) {
		call = take(&calls);
		close = close &&
		    bk_calls_set_timeout(&calls, call, timeouts[i], 100) == 0;
		late = call->deadline - 100 - timeouts[i];
		close = close && late >= 0 && late <= timeouts[i] / 16;
		bk_calls_release(&calls, call);
	}
	ok(close, "no deadline is early or more than a sixteenth late");
	is_int(bk_calls_next_deadline(&calls), BK_FOREVER,
	    "released calls have no deadline");

	call = take(&calls);
	ok(bk_calls_set_timeout(&calls, call, BK_FOREVER, BK_SECOND) == 0 &&
		call->deadline > BK_SECOND,
	    "BK_FOREVER does not overflow");
	bk_calls_fini(&calls);
}

static void
test_expiry_order(void)
{
	struct bk_calls calls;
	struct bk_rpc_call *slow;
	struct bk_rpc_call *fast[3];

	tap_case("calls expire in the order of their deadlines");
	bk_calls_init(&calls);
	slow = take(&calls);
	(void)bk_calls_set_timeout(&calls, slow, 512, 0);
	for (int i = 0; i < 3; i++) {
		fast[i] = take(&calls);
		(void)bk_calls_set_timeout(&calls, fast[i], 16, i);
	}
	is_int(bk_calls_next_deadline(&calls), 16,
	    "the earliest deadline is next");
	ok(bk_calls_expired(&calls, 15) == NULL, "no call expires early");
	ok(bk_calls_expired(&calls, 17) == fast[0],
	    "the oldest call expires first");
	bk_calls_release(&calls, fast[0]);
	bk_calls_release(&calls, fast[1]);
	ok(bk_calls_expired(&calls, 17) == NULL,
	    "a released call does not expire");
	is_int(bk_calls_next_deadline(&calls), 18,
	    "the next deadline is updated");
	bk_calls_release(&calls, fast[2]);
	ok(bk_calls_expired(&calls, 512) == slow,
	    "the long timeout expires last");
	bk_calls_fini(&calls);
}

int
main(void)
{
	test_tickets();
	test_rounding();
	test_expiry_order();
	return (tap_done());
}
