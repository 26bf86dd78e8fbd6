/*
 * file_checks.c - tests that an entry log and the journal trust no byte that is
 * changed, missing, out of order or written by a newer version.
 */
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/keyed_hash.h"
#include "bk-bookied/journal/batch.h"
#include "t/lib/fixtures/journal_fixture.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>
#include <fcntl.h>
#include <isa-l/crc.h>
#include <stdlib.h>
#include <unistd.h>

/* The offsets of fields; see bk-disk(5). */
enum { LOG_VERSION_AT = 8, LOG_CHECKSUM_AT = 20 };
enum { BLOCK_LENGTH_AT = 16, BLOCK_STATES_AT = 20, BLOCK_HEADER = 24 };
enum { SEGMENT_VERSION_AT = 4, SEGMENT_CHECKSUM_AT = 48 };

static int
open_file(const char *dir, const char *name)
{
	char path[PATH_MAX];
	int fd;

	if (disk_path(path, dir, name) == -1 || (fd = open(path, O_RDWR)) == -1)
		err(1, "%s", name);
	return (fd);
}

static void
put(int fd, const void *data, size_t len, size_t offset)
{
	if (disk_write(fd, data, len, offset) == -1)
		err(1, "write");
}

static void
flip(int fd, size_t offset)
{
	uint8_t byte;

	if (disk_read(fd, &byte, 1, offset) != 1)
		err(1, "read");
	byte ^= 0x40;
	put(fd, &byte, 1, offset);
}

static bool
is_damaged(int fd)
{
	struct entrylog_scan scan = {0};

	return (entrylog_scan(fd, 1, &scan) == -1 && errno == EBADMSG);
}

static void
test_entry_log(void)
{
	uint8_t header[ENTRYLOG_HEADER];
	struct entrylog_scan scan = {0};
	struct store_fixture f;
	uint32_t seed;
	size_t size;
	int fd;

	tap_case("a scan detects each changed or missing byte of an entry log");
	st_init(&f, 1);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 1);
	st_close(&f);
	fd = open_file(f.ledger_dirs[0], "00000001.log");
	is_int(entrylog_scan(fd, 1, &scan), 0, "the intact log is accepted");
	size = (size_t)scan.offset;
	for (size_t i = 0; i < size; i++) {
		flip(fd, i);
		ok(is_damaged(fd), "byte %zu is changed", i);
		flip(fd, i);
	}
	while (size-- > ENTRYLOG_HEADER)
		ok(ftruncate(fd, (off_t)size) == 0 && is_damaged(fd),
		    "%zu bytes are left", size);
	ok(entrylog_scan_file(f.ledger_dirs[0], 2, &scan) == -1 &&
		errno == ENOENT,
	    "a missing log is an error");

	tap_case("an entry log of a newer version is not taken for damaged");
	is_int(disk_read(fd, header, sizeof(header), 0), sizeof(header),
	    "the header is read");
	bk_be32_put(header + LOG_VERSION_AT, ENTRYLOG_VERSION + 1);
	bk_be32_put(header + LOG_CHECKSUM_AT,
	    seeded_crc32c(0, header, LOG_CHECKSUM_AT));
	put(fd, header, sizeof(header), 0);
	ok(entrylog_read_header(fd, 1, &seed) == -1 && errno == ENOTSUP,
	    "it is refused");
	(void)close(fd);
	st_fini(&f);
}

/* Change the number of states in the block at `offset`, and fix its checksum. */
static void
forge_block(int fd, uint32_t seed, size_t offset, uint32_t states)
{
	uint8_t block[DISK_BLOCK];
	uint32_t len;

	if (disk_read(fd, block, sizeof(block), offset) < BLOCK_HEADER)
		err(1, "read");
	len = bk_be32_get(block + BLOCK_LENGTH_AT);
	bk_be32_put(block + BLOCK_STATES_AT, states);
	bk_be32_put(block + 4, seeded_crc32c(seed, block + 8, len - 8));
	put(fd, block, len, offset);
}

static void
test_state_block(void)
{
	struct index_entry location;
	struct store_fixture f;
	uint32_t seed = 0;
	int fd;

	tap_case("a block with a wrong number of ledger states is damaged");
	st_init(&f, 1);
	st_reopen(&f);
	is_int(st_fence(&f, 1) | st_fence(&f, 2), BK_OK,
	    "there are two states");
	st_close(&f);
	fd = open_file(f.ledger_dirs[0], "00000001.log");
	is_int(entrylog_read_header(fd, 1, &seed), 0, "the log is valid");
	for (uint32_t states = 1; states <= 3; states++) {
		forge_block(fd, seed, ENTRYLOG_HEADER, states);
		is_int(is_damaged(fd), states != 2, "%u states", states);
	}
	ok(entrylog_peek(fd, 1, seed, ENTRYLOG_HEADER + 1, &location) == -1 &&
		errno == EBADMSG,
	    "no block is found at a wrong offset");
	(void)close(fd);
	st_fini(&f);
}

static void
test_large_entry(void)
{
	struct entrylog_scan scan = {0};
	struct store_fixture f;

	tap_case("a scan accepts an entry that is larger than its buffer");
	st_init(&f, 1);
	st_reopen(&f);
	is_int(st_add_as(&f, &(struct store_add){.master_key = st_key}, 1, 0,
		   9 << 20, 0),
	    BK_OK, "the entry is stored");
	st_close(&f);
	is_int(entrylog_scan_file(f.ledger_dirs[0], 1, &scan), 0,
	    "its log is intact");
	st_fini(&f);
}

/* Leave a journal with two batches, and open its first segment. */
static int
write_journal(struct journal_fixture *f)
{
	char name[SEGMENT_NAME];

	journal_fixture_clear(f);
	(void)journal_fixture_open(f);
	(void)journal_fixture_add(f, "one", 3);
	(void)journal_fixture_add(f, "two", 3);
	(void)journal_fixture_close(f);
	segment_name(1, name);
	return (open_file(f->dirs[0], name));
}

/* Add a third batch with a valid MAC and one record. Its header counts
 * `records`. */
static void
forge_batch(struct journal_fixture *f, int fd, uint64_t number,
    uint32_t records)
{
	static uint8_t bytes[BATCH_MAX];
	struct batch_location at = {1, number, SEGMENT_BEGIN + 2 * BATCH_BLOCK,
	    NULL};
	char why[SEGMENT_WHY];
	struct segment *s;
	struct batch b;

	if (segment_open(f->dirs[0], 1, &s, why) != BK_OK)
		errx(1, "%s", why);
	at.key = s->key;
	batch_init(&b, bytes);
	*batch_open_record(&b, 1) = 'x';
	batch_close_record(&b, 1, JOURNAL_ENTRY, 0);
	b.records = records;
	put(fd, bytes, batch_finalize(&b, &at), (size_t)at.offset);
	segment_free(s);
	(void)close(fd);
}

static void
is_replayed(struct journal_fixture *f, size_t records, const char *what)
{
	if (!is_int(journal_fixture_open(f), BK_OK, "%s: the journal opens",
		what))
		return;
	is_int(f->nreplayed, records, "%s: the intact records are replayed",
	    what);
	(void)journal_fixture_close(f);
}

static void
test_journal(struct journal_fixture *f)
{
	uint8_t header[SEGMENT_CHECKSUM_AT + 4];
	int fd;

	tap_case("an inconsistent last batch of the journal is not replayed");
	forge_batch(f, write_journal(f), 3, 1);
	is_replayed(f, 3, "a consistent batch");
	forge_batch(f, write_journal(f), 3, 2);
	is_replayed(f, 2, "a missing record");
	fd = write_journal(f);
	flip(fd, SEGMENT_BEGIN + BATCH_BLOCK + 4);
	(void)close(fd);
	is_replayed(f, 1, "an impossible length");

	tap_case("a journal whose batches are out of order is damaged");
	forge_batch(f, write_journal(f), 1, 1);
	is_int(journal_fixture_open(f), BK_EDAMAGE, "it is refused");
	ok(strstr(f->why, "out of order") != NULL, "the reason is given");

	tap_case("a journal may lack batches that are flushed");
	forge_batch(f, write_journal(f), 5, 1);
	f->config.checkpoint = 4;
	is_replayed(f, 3, "a gap before the checkpoint");
	f->config.checkpoint = 0;

	tap_case("a journal segment of a newer version is refused");
	fd = write_journal(f);
	is_int(disk_read(fd, header, sizeof(header), 0), sizeof(header),
	    "the header is read");
	bk_be32_put(header + SEGMENT_VERSION_AT, SEGMENT_VERSION + 1);
	bk_be32_put(header + SEGMENT_CHECKSUM_AT,
	    ~crc32_iscsi(header, SEGMENT_CHECKSUM_AT, UINT32_MAX));
	put(fd, header, sizeof(header), 0);
	(void)close(fd);
	is_int(journal_fixture_open(f), BK_ECONFIG,
	    "the journal does not open");
}

static void
test_oversized_log(void)
{
	struct index_entry location = {0};
	struct store_fixture f;
	struct entrylog *w;

	tap_case("an entry log refuses an extent beyond its 32-bit offsets");
	st_init(&f, 1);
	if ((w = entrylog_new(f.ledger_dirs[0], 1)) == NULL)
		err(1, "entry log");
	/* The size is checked before any byte is read. */
	ok(entrylog_extent(w,
	       (struct bk_bytes){(const uint8_t *)"",
		   ENTRYLOG_MAX - ENTRYLOG_HEADER},
	       &location) == -1 &&
		errno == EFBIG,
	    "the log is too large");
	entrylog_abort(w);
	st_fini(&f);
}

int
main(void)
{
	struct journal_fixture f;

	test_entry_log();
	test_state_block();
	test_large_entry();
	test_oversized_log();
	journal_fixture_init(&f);
	test_journal(&f);
	journal_fixture_fini(&f);
	return (tap_done());
}
