/*
 * bookie_waits.c - holds back the journal's sync, and checks for each kind of
 * request that the bookie sends no response before it.
 */
#include "t/lib/fixtures/fakepeer.h"

#define FENCE (BK_REQ_FENCE | BK_REQ_KEY)

static int64_t ledgers;

/* Create a ledger whose entry 0 is not synced yet. */
static int64_t
add_unsynced(void)
{
	struct bk_request req = request_for(BK_OP_ADD, ++ledgers, 0);
	struct store_add add = {.master_key = req.master_key,
	    .entry = req.body};
	uint64_t position;

	if (store_add(&fake, &add, &position) != BK_OK)
		errx(1, "cannot add an entry");
	return (ledgers);
}

static int64_t
add_synced(void)
{
	int64_t id = add_unsynced();

	sync_all();
	return (id);
}

static void
check_waits(const char *what, struct bk_request req, enum bk_status want)
{
	int fd = dial();

	tap_case("%s waits for the journal sync", what);
	send_request(fd, &req);
	expect_silence(fd, "nothing is sent before the sync");
	sync_all();
	is_int(receive_response(fd).status, want, "the response follows it");
	if ((req.flags & BK_REQ_FENCE) != 0 && want != BK_EUA)
		ok(fake_find(req.ledger_id) != NULL &&
			fake_find(req.ledger_id)->fenced,
		    "the ledger is fenced");
	hang_up(fd);
}

static void
test_fence(const char *kind, enum bk_op op)
{
	struct bk_request req;
	char what[64];

	(void)snprintf(what, sizeof(what), "a fencing %s of a stored entry",
	    kind);
	check_waits(what, request_for(op, add_synced(), FENCE), BK_OK);
	(void)snprintf(what, sizeof(what), "a fencing %s of an absent entry",
	    kind);
	check_waits(what, request_for(op, ++ledgers, FENCE), BK_ENOENTRY);
	(void)snprintf(what, sizeof(what), "a fencing %s with a wrong key",
	    kind);
	req = request_for(op, add_unsynced(), FENCE);
	req.master_key = bk_text_bytes("twenty other bytes..");
	check_waits(what, req, BK_EUA);
}

static void
check_refused(const char *what, struct bk_request req, enum bk_status want)
{
	int fd = dial();

	tap_case("%s is refused", what);
	send_request(fd, &req);
	sync_all();
	is_int(receive_response(fd).status, want, "the response is an error");
	hang_up(fd);
}

/* Return a request whose body names another ledger than its header. */
static struct bk_request
misdirected(enum bk_op op)
{
	struct bk_request req = request_for(op, ++ledgers, 0);

	req.ledger_id = ++ledgers;
	return (req);
}

int
main(void)
{
	struct bk_request keyless;

	begin("bookie_waits");
	check_waits("an add", request_for(BK_OP_ADD, ++ledgers, 0), BK_OK);
	check_waits("an add with a deferred sync",
	    request_for(BK_OP_ADD, ++ledgers, BK_REQ_DEFERRED_SYNC), BK_OK);
	check_waits("a recovery add",
	    request_for(BK_OP_ADD, ++ledgers, BK_REQ_RECOVERY), BK_OK);
	check_waits("an explicit LAC",
	    request_for(BK_OP_WRITE_LAC, add_synced(), 0), BK_OK);
	check_waits("a force request",
	    request_for(BK_OP_FORCE, add_unsynced(), 0), BK_OK);
	test_fence("read", BK_OP_READ);
	test_fence("batch read", BK_OP_BATCH_READ);
	check_refused("an entry of another ledger", misdirected(BK_OP_ADD),
	    BK_EBADREQ);
	check_refused("a LAC of another ledger", misdirected(BK_OP_WRITE_LAC),
	    BK_EBADREQ);
	keyless = request_for(BK_OP_READ, ++ledgers, BK_REQ_FENCE);
	keyless.master_key = (struct bk_bytes){0};
	check_refused("a fence without a key", keyless, BK_EUA);
	keyless = request_for(BK_OP_LIST, add_synced(), 0);
	fake.in_limbo = true;
	check_refused("the list of a ledger in limbo", keyless, BK_EIO);
	finish();
	return (tap_done());
}
