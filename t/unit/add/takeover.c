/*
 * takeover.c - tests what a writer and a shipper do with a ledger that was left open, on a
 * simulated cluster.
 */
#include "bk-add/bk-ship/files/abandoned.h"
#include "bk-add/writer/append/read_back.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_named_log.h"

enum { STORED = 3, ENTRY_LEN = 5 };

static struct sim_cluster *cluster;
static struct log_writer writer;

/* Store STORED entries of NUL bytes, and leave the ledger open. */
static void
begin(void)
{
	cluster = sim_cluster_new(1, 2);
	writer = (struct log_writer){.entry_len = ENTRY_LEN};
	require(writer_open(&writer, cluster, "log"));
	(void)writer_add(&writer, STORED);
	sim_cluster_advance(cluster, BK_SECOND);
	if (writer.acked_entry != STORED - 1)
		errx(1, "the entries were not stored");
}

static void
end(void)
{
	bk_named_log_writer_free(writer.w);
	sim_cluster_free(cluster);
}

static bool
is_closed(void)
{
	struct bk_ledger_meta m;
	int32_t version;
	bool result;

	if (!sim_cluster_metadata(cluster, writer.acked_ledger, &m, &version))
		errx(1, "the ledger is gone");
	result = m.state == BK_LEDGER_CLOSED;
	bk_ledger_meta_fini(&m);
	return (result);
}

/* Compare the ledger with the entries `first` to `last`, which consist of `byte`. */
static enum bk_status
compare(int64_t first, int64_t last, uint8_t byte, int64_t *last_stored)
{
	static const struct options o;
	const uint8_t payload[ENTRY_LEN] = {byte};
	const struct bk_input_item item = {
	    .cut = {.payload = {payload, sizeof(payload)}, .ended = true}};
	struct bk_pending_items *pending = bk_pending_new(true);
	enum bk_status status;

	for (int64_t id = first; id <= last; id++)
		if (pending == NULL ||
		    bk_pending_push(pending, &item, writer.acked_ledger, id) ==
			-1)
			err(1, "queue");
	status = read_back(&writer.p->client, &o, pending,
	    bk_pending_pushed(pending), writer.acked_ledger, last_stored);
	bk_pending_free(pending);
	return (status);
}

static void
test_read_back(void)
{
	int64_t last = -1;

	tap_case("a ledger is closed before its entries in flight are settled");
	begin();
	is_int(compare(1, STORED, 0, &last), BK_OK, "the entries match");
	ok(is_closed(), "no further entry can be stored");
	is_int(last, STORED - 1, "the last stored entry is found");

	tap_case("a ledger that lacks acknowledged entries is an error");
	is_int(compare(STORED + 1, STORED + 2, 0, &last), BK_ECLOSED,
	    "the gap is reported");
	is_int(compare(STORED, STORED + 1, 0, &last), BK_OK,
	    "it may lack the unacknowledged ones");

	tap_case("the entries of another writer confirm none of ours");
	is_int(compare(1, STORED, 1, &last), BK_EEXIST,
	    "other bytes are noticed");
	is_int(compare(0, STORED - 2, 0, &last), BK_EEXIST,
	    "further entries are noticed");
	end();
}

static enum bk_chain_state
end_log(const struct sim_process *p)
{
	static const struct bk_password password;
	static struct bk_runtime runtime;
	struct found found;

	runtime.tree = p->tree;
	runtime.client = p->client;
	is_int(abandoned_end(&runtime, "log", &password), BK_OK,
	    "the log is examined");
	require(scan_log(&found, (struct sim_process *)p, "log"));
	return (found.state);
}

static void
test_abandoned(void)
{
	struct sim_process *shipper;

	tap_case("a shipper does not end a log whose writer has the lock");
	begin();
	shipper = sim_process_new(cluster, 3);
	is_int(end_log(shipper), BK_CHAIN_WRITING, "the log stays open");
	ok(!is_closed(), "the writer is not fenced");
	end();
}

int
main(void)
{
	test_read_back();
	test_abandoned();
	return (tap_done());
}
