/*
 * stored_lines.c - tests how bk-ship reads back the lines of a named log whose
 * ledgers are encrypted, or were deleted meanwhile.
 */
#include "bk-add/bk-ship/follow/stored.h"
#include "client/name/shipper_state.h"
#include "crypto/encrypt.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_named_log.h"

#include <sodium.h>

enum { LINES = 3, LINE_LEN = 5 };

static struct bk_runtime runtime;
static struct options options = {
    .feed.input.framing = {.delim = "\n", .delim_len = 1}};
static const struct stored_log reading = {.s = &runtime,
    .o = &options,
    .ledger_id = -1,
    .entry_id = -1};

static void
use_process(const struct sim_process *p)
{
	runtime.tree = p->tree;
	runtime.client = p->client;
	options.target = "log";
}

/* Create a ledger that was filled from a file, starting at the offset `id`. */
static void
put_shipped_ledger(int64_t id)
{
	static struct position start = {.id = 7,
	    .n = 1,
	    .generations = {{.delim_len = 1, .key_id = -1}}};
	const char *bookie = "127.0.0.1:1";
	struct bk_ledger_meta m;

	start.generations[0].offset = id;
	bk_ledger_meta_init(&m);
	m.ensemble_size = m.write_quorum = m.ack_quorum = 1;
	if (bk_ledger_meta_append(&m, 0, &bookie) != 0)
		err(1, "ledger");
	require(
	    position_set_source(&m, BK_FILE_KEY_PREFIX "source", "", &start));
	require(bk_ledger_create_node(&runtime.tree, id, &m, &id));
	bk_ledger_meta_fini(&m);
}

/* Append the ledger's id to a decimal number. */
static bool
note_ledger(void *digits, int64_t ledger_id, const struct progress *start)
{
	is_int(start->offset, ledger_id, "the ledger has its own position");
	*(int64_t *)digits = *(int64_t *)digits * 10 + ledger_id;
	return (true);
}

static bool
append_line(void *buf, struct bk_bytes line)
{
	if (bk_buf_put(buf, line.data, line.len) == -1)
		err(1, "line");
	return (true);
}

static void
test_deleted_ledger(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 1);
	struct bk_buf lines = {0};
	int64_t digits = 0;

	tap_case("a deleted ledger does not hide the older ones");
	use_process(sim_process_new(c, 3));
	put_shipped_ledger(1);
	put_shipped_ledger(3);
	(void)put_log(&runtime.tree, "log", (struct bk_chain){0}, 1, 3);
	is_int(stored_each_ledger(&reading, note_ledger, &digits), BK_OK,
	    "the ledgers are listed");
	is_int(digits, 31, "the others are found, newest first");

	tap_case("a deleted ledger is not taken for an empty one");
	is_int(stored_each_line(&reading, 2, append_line, &lines), BK_ENOLEDGER,
	    "reading its lines fails");
	is_int(bk_buf_len(&lines), 0, "no line is returned");
	sim_cluster_free(c);
}

static void
check_plaintext(struct bk_keyring *writer_keys)
{
	static const uint8_t written[LINES * LINE_LEN];
	struct sim_cluster *c = sim_cluster_new(1, 2);
	struct log_writer a = {.entry_len = LINE_LEN,
	    .params.ledger.keyring = writer_keys};
	struct bk_buf lines = {0};

	require(writer_open(&a, c, "log"));
	is_int(writer_add(&a, LINES), LINES, "the lines are added");
	require(writer_close(&a));
	use_process(a.p);
	is_int(stored_each_line(&reading, a.acked_ledger, append_line, &lines),
	    BK_OK, "the ledger is read");
	is_mem(bk_buf_head(&lines), bk_buf_len(&lines), written,
	    sizeof(written), "the lines are those that were written");
	bk_buf_fini(&lines);
	sim_cluster_free(c);
}

static void
test_encryption(void)
{
	static const char key[] = "bk-seal-1 000102030405060708090a0b0c0d0e0f"
				  "101112131415161718191a1b1c1d1e1f\n";
	static struct bk_keyring keyring;
	const char *why;
	unsigned line;

	if (sodium_init() == -1 ||
	    bk_keyring_init(&keyring, bk_text_bytes(key), &why, &line) != 0)
		errx(1, "cannot prepare the key");
	options.params.keyring = &keyring;
	tap_case("the lines of an encrypted ledger are decrypted");
	check_plaintext(&keyring);
	tap_case(
	    "a shipper with a key can read a ledger that is not encrypted");
	check_plaintext(NULL);
	bk_keyring_fini(&keyring);
}

int
main(void)
{
	test_deleted_ledger();
	test_encryption();
	return (tap_done());
}
