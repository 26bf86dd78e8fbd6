/*
 * bookie_order.c - tests the order of a bookie's responses relative to journal
 * syncs, to each other and to the end of the connection.
 */
#include "bk-bookied/server/client.h"
#include "t/lib/fixtures/fakepeer.h"

/* Add two entries to ledger 1 for the later tests to read. */
static void
test_pipelined_adds(void)
{
	int fd = dial();

	tap_case("two pipelined adds are acknowledged");
	exchange(fd,
	    ADD2("0000", KEY_EMPTY, HELLO) ADD2("0000", KEY_EMPTY, WORLD),
	    ADDED2(OK2, L1, E0) ADDED2(OK2, L1, E1),
	    "both adds are acknowledged");
	hang_up(fd);
}

static void
test_order(void)
{
	int fd = dial(), other = dial();

	tap_case("responses wait for the journal sync that they depend on");
	send_hex(fd, ADD2("0000", KEY_EMPTY, HELLO_OF(L9, E0, MINUS1)));
	expect_silence(fd, "an add is not answered before its sync");
	send_hex(fd, READ2(L9, E0));
	expect_silence(fd, "a later read on the same connection waits too");
	send_hex(other, READ2(L9, E0));
	expect(other,
	    "00000041 02020000 00000000" L9 E0 HELLO_OF(L9, E0, MINUS1),
	    "a read on another connection does not wait");
	sync_all();
	expect(fd,
	    ADDED2(OK2, L9, E0) "00000041 02020000 00000000" L9 E0 HELLO_OF(L9,
		E0, MINUS1),
	    "after the sync, both responses are sent in order");
	send_hex(fd, FREAD2(KEY_EMPTY, L9, "0000000000000005"));
	send_hex(other, FREAD2(KEY_EMPTY, L9, "0000000000000005"));
	send_hex(other, ADD2("0000", KEY_EMPTY, HELLO_OF(L9, E1, E0)));
	expect_silence(fd, "ENOENTRY of a fencing read waits for the fence");
	expect_silence(other,
	    "a second fencing read and EFENCED also wait for the fence");
	sync_all();
	expect(fd, READ2_FAILED(ENOENTRY2, L9, "0000000000000005"),
	    "ENOENTRY is sent once the fence is durable");
	expect(other,
	    READ2_FAILED(ENOENTRY2, L9, "0000000000000005")
		ADDED2(EFENCED2, L9, E1),
	    "the second connection gets its responses too");
	hang_up(fd);
	hang_up(other);
}

static void
test_deferred_add(void)
{
	int fd = dial(), other = dial();

	tap_case("an add is deferred while the storage has no capacity");
	fake.full = true;
	send_hex(fd,
	    ADD2("0000", KEY_EMPTY, HELLO_OF("000000000000000a", E0, MINUS1))
		FREAD2(KEY_EMPTY, "000000000000000a", E0));
	sync_all();
	expect_silence(fd, "an add that lacks capacity blocks its connection");
	send_hex(other, READ2("000000000000000a", E0));
	expect(other, READ2_FAILED(ENOLEDGER2, "000000000000000a", E0),
	    "the deferred add has no effect yet");
	server_capacity(server);
	expect_silence(fd, "a spurious capacity event changes nothing");
	fake.full = false;
	server_capacity(server);
	run_loop();
	sync_all();
	expect(fd,
	    ADDED2(OK2, "000000000000000a",
		E0) "00000041 02020000 00000000 000000000000000a" E0
		HELLO_OF("000000000000000a", E0, MINUS1),
	    "with capacity, the add and then the fence are applied");
	fake.full = true;
	send_hex(fd,
	    ADD2("0006", KEY_EMPTY, HELLO_OF("000000000000000a", E0, MINUS1)));
	hang_up(fd);
	fd = dial();
	send_hex(fd,
	    ADD2("0006", KEY_EMPTY,
		HELLO_OF("000000000000000a", E1, E0)) "7fffffff");
	expect_silence(fd, "a bad frame after a deferred add is not read yet");
	fake.full = false;
	server_capacity(server);
	run_loop();
	sync_all();
	expect(fd, ADDED2(OK2, "000000000000000a", E1),
	    "the deferred add is acknowledged first");
	expect_end(fd, "the bad frame then closes the connection");
	hang_up(other);
	is_int(server_connections(server)->n, 0,
	    "a peer that disconnected while deferred is freed");
}

static void
test_bad_frames(void)
{
	int fd = dial();

	tap_case("outstanding responses are sent before a connection closes");
	send_hex(fd,
	    ADD2("0000", KEY_EMPTY,
		HELLO_OF("000000000000000b", E0,
		    MINUS1)) "00000014 02090000" L1 E0 READ2(L1, E0));
	expect_silence(fd, "an add before a bad frame waits for its sync");
	sync_all();
	expect(fd, ADDED2(OK2, "000000000000000b", E0),
	    "the add is acknowledged before the close");
	expect_end(fd, "the connection is closed without a reset");
	fd = dial();
	send_hex(fd,
	    ADD2("0000", KEY_EMPTY,
		HELLO_OF("000000000000000b", E1,
		    E0)) "474554202f20485454502f312e310d0a");
	sync_all();
	expect(fd, ADDED2(OK2, "000000000000000b", E1),
	    "an add before an HTTP request is acknowledged");
	expect_end(fd, "the HTTP request closes the connection");
	fd = dial();
	send_hex(fd,
	    ADD2("0000", KEY_EMPTY, HELLO_OF("000000000000000b", E2, E1)));
	(void)shutdown(fd, SHUT_WR);
	run_loop();
	sync_all();
	expect(fd, ADDED2(OK2, "000000000000000b", E2),
	    "a half-closed peer still gets its response");
	expect_end(fd, "the half-closed connection is then closed");
	fd = dial();
	send_hex(fd, "00000018 02020000" L1 E0 "01020304");
	expect_end(fd, "trailing bytes in a request close the connection");
	fd = dial();
	send_hex(fd, "00000011 0a06 0803 100c 1871 a20606 08e09d25 1000");
	expect_end(fd, "an unsupported operation closes the connection");
}

static void
test_slow_reads(void)
{
	int fd = dial(), gone = dial();
	int before = fake.reads - fake.releases;

	tap_case("disk reads complete later and release their entries");
	fake.slow = true;
	send_hex(gone, READ2(L1, E0));
	hang_up(gone);
	send_hex(fd, READ2(L1, E0));
	send_hex(fd,
	    "00000028 02070000" L1 E0
	    "000000000000002a 00000002 0000000000500000");
	expect_silence(fd, "no response is sent during the disk reads");
	fake_reads_done();
	expect(fd,
	    READ2_OK(E0, HELLO) "0000007a 02070000 00000000" L1 E0
				"000000000000002a 00000029" HELLO
				"00000029" WORLD,
	    "the read and the batch read complete");
	fake.slow = false;
	send_hex(fd, READ2(L1, E1) "00000014 02090000" L1 E0);
	expect(fd, READ2_OK(E1, WORLD),
	    "a read before a bad frame is answered");
	expect_end(fd, "the bad frame closes the connection");
	is_int(fake.reads - fake.releases, before,
	    "every entry is released, even for a closed connection");
}

#define POLL(timeout, previous) \
	"00000020 0a06 0803 1001 1806 a20615 080c 10" V_MINUS1 "20" previous \
	"28" timeout "a00602"
#define POLL_EMPTY(lac) \
	"0000001e 0a06 0803 1001 1806 1000 a20611 0800 100c 18" V_MINUS1 \
	"28" lac
#define ADD3(txn, entry, lac) \
	"00000050 0a06 0803 1002 18" txn "aa0645 080c 10" entry \
	"1a14" KEY_EMPTY "2229 000000000000000c 00000000000000" entry lac \
	"0000000000000005e3a5f74d68656c6c6f"
#define ADDED3(txn, entry) \
	"00000013 0a06 0803 1002 18" txn "1000 aa0606 0800 100c 18" entry

static void
test_long_poll(void)
{
	int fd = dial(), other = dial(), gone = dial();
	uint8_t got[80];
	bool ended;

	tap_case("long polls end on a higher LAC, a fence or a timeout");
	exchange(fd, POLL("e807", "00"),
	    "0000001e 0a06 0803 1001 1806 109203 a20610 089203 100c 18" V_MINUS1,
	    "a poll of an unknown ledger is ENOLEDGER at once");
	exchange(other, ADD3("01", "00", MINUS1) ADD3("02", "01", E0),
	    ADDED3("01", "00") ADDED3("02", "01"),
	    "entries 0 and 1 are added, with LAC 0");
	exchange(fd, POLL("8a01", "00"), POLL_EMPTY("00"),
	    "a poll that times out returns no entry");
	send_hex(fd, POLL("ff7f", "00"));
	send_hex(gone, POLL("ff7f", "00"));
	send_hex(gone, POLL("ff7f", "00"));
	expect_silence(fd, "a poll waits");
	is_int(server_polls(server), 3, "another peer's two polls wait too");
	hang_up(gone);
	is_int(server_polls(server), 1, "a disconnect drops that peer's polls");
	send_hex(other, ADD3("03", "02", E1));
	is_int(receive_bytes(fd, got, 75, &ended), 75,
	    "a higher LAC wakes the poll");
	is_mem(got + 4, 10, "\x0a\x06\x08\x03\x10\x01\x18\x06\x10\x00", 10,
	    "the poll's status is EOK");
	is_mem(got + 17, 6, "\x08\x00\x10\x0c\x18\x01", 6,
	    "the poll returns the entry after its previous LAC");
	sync_all();
	expect(other, ADDED3("03", "02"), "the add itself waited for its sync");
	send_hex(fd, POLL("ff7f", "01"));
	send_hex(other,
	    "00000031 0a06 0803 1001 1805 a20626 080c 10" V_MINUS1
	    "1a14" KEY_EMPTY "a00601");
	expect(fd, POLL_EMPTY("01"), "a fence ends a poll without an entry");
	is_int(server_polls(server), 0, "no poll is left");
	exchange(fd,
	    "00000017 0a06 0803 1001 1806 a2060c 080c 1000 2000 28ac02 a00602",
	    "00000015 0a06 0803 1001 1806 109403 a20607 089403 100c 1800",
	    "a piggyback poll must use entry id -1");
	hang_up(fd);
	hang_up(other);
}

static void
stopped(void *arg)
{
	*(bool *)arg = true;
}

static void
test_stop(void)
{
	int fd = dial(), idle = dial();
	bool done = false;

	tap_case("shutdown sends pending responses before closing connections");
	send_hex(fd,
	    ADD2("0000", KEY_EMPTY, HELLO_OF("000000000000000d", E0, MINUS1)));
	server_stop(server, LIMIT, stopped, &done);
	run_loop();
	ok(!done, "shutdown waits for pending responses");
	sync_all();
	expect(fd, ADDED2(OK2, "000000000000000d", E0),
	    "the pending response is sent");
	expect_end(fd, "the active connection is then closed");
	expect_end(idle, "the idle connection is closed");
	ok(bk_loop_run_until(loop, &done, bk_clock_now() + LIMIT),
	    "shutdown completes");
}

/* Add three entries of 300000 bytes. */
static void
add_large(int64_t ledger_id)
{
	static uint8_t entry[300000];
	struct store_add add = {.entry = {entry, sizeof(entry)}};
	uint64_t position;

	bk_be64_put(entry, (uint64_t)ledger_id);
	for (uint64_t id = 0; id < 3; id++) {
		bk_be64_put(entry + 8, id);
		(void)store_add(&fake, &add, &position);
	}
	sync_all();
}

/* Send 20 large reads before any completes, and check that the bookie stops
 * returning data soon after its queued responses exceed the limit of 1 MB. */
static void
test_overload(const char *request, const char *claim)
{
	static uint8_t got[8000000];
	int fds[4];
	size_t n = 0;
	bool ended;

	tap_case("%s", claim);
	fake.slow = true;
	for (int i = 0; i < 4; i++) {
		fds[i] = dial();
		for (int j = 0; j < 5; j++)
			send_hex(fds[i], request);
	}
	fake_reads_done();
	fake.slow = false;
	for (int i = 0; i < 4; i++) {
		(void)shutdown(fds[i], SHUT_WR);
		n += receive_bytes(fds[i], got, sizeof(got), &ended);
		hang_up(fds[i]);
	}
	ok(n > 1000000 && n < 2000000, "%s: %zu bytes", claim, n);
}

static void
test_many_positions(void)
{
	int fd = dial();

	tap_case("adds that await many syncs are not acknowledged early");
	for (int i = 0; i <= PENDING_MARKS; i++) {
		fake.filling++;
		send_hex(fd, ADD2("0000", KEY_EMPTY, HELLO));
	}
	fake.synced = fake.filling - 1;
	server_synced(server, fake.synced);
	for (int i = 0; i < PENDING_MARKS - 1; i++)
		expect(fd, ADDED2(OK2, L1, E0), "a synced add is acknowledged");
	expect_silence(fd, "the last two share the last position");
	sync_all();
	expect(fd, ADDED2(OK2, L1, E0) ADDED2(OK2, L1, E0),
	    "they are acknowledged after its sync");
	hang_up(fd);
}

static void
test_unsendable(void)
{
	static uint8_t body[BK_FRAME_MAX + 1];
	const struct bk_response resp = {.op = BK_OP_READ,
	    .version = 2,
	    .v2 = true,
	    .present = BK_RESP_BODY,
	    .ledger_id = 1,
	    .body = {body, sizeof(body)}};
	int fd = dial();
	struct client *c = TAILQ_FIRST(&server->all);

	tap_case("a response that exceeds the frame size becomes an error");
	respond(c, &resp, 0);
	expect(fd, READ2_FAILED(EIO2, L1, E0), "the client gets EIO");

	tap_case("a broken connection gets no further response");
	client_break(c, "test");
	respond(c, &resp, 0);
	expect_end(fd, "it ends without one");
}

static void
test_malformed_batch(void)
{
	static const uint8_t zeros[BK_KEY_SIZE];
	struct bk_request req = {.op = BK_OP_ADD_BATCH,
	    .version = 3,
	    .master_key = {zeros, sizeof(zeros)},
	    .body = {zeros, 16}};
	int fd = dial();

	tap_case("a batch that has only its ids is refused");
	send_request(fd, &req);
	is_int(receive_response(fd).status, BK_EBADREQ,
	    "it is not acknowledged");
	hang_up(fd);
}

int
main(void)
{
	begin("bookie_order");
	test_pipelined_adds();
	test_order();
	test_many_positions();
	test_unsendable();
	test_malformed_batch();
	test_deferred_add();
	test_bad_frames();
	test_slow_reads();
	test_long_poll();
	add_large(99);
	test_overload(READ2("0000000000000063", E0),
	    "disk reads are refused while too many bytes are queued");
	test_overload("00000028 02070000 0000000000000063" E0
		      "000000000000002a 00000003 0000000000500000",
	    "batch reads stop while too many bytes are queued");
	test_stop();
	finish();
	return (tap_done());
}
