/*
 * formats.c - checks that t/upgrade has a sample of each persistent format: the
 * bookie's files, the embedded metadata store and this project's metadata
 * nodes. The hub's logs are covered by hub_formats.c.
 */
#include "t/lib/fixtures/formats.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/index.h"
#include "bk-bookied/journal/segment.h"
#include "crypto/encrypt.h"
#include "meta/bookie/admin_cmd.h"
#include "meta/bookie/registry.h"
#include "meta/chain/chain.h"
#include "meta/hub/hub_tree.h"
#include "meta/lmdb/lmdb_record.h"

#include <bsd/string.h>

static char dir[PATH_MAX];

static void *
need(void *p)
{
	if (p == NULL)
		err(1, "%s", dir);
	return (p);
}

static void
needs(bool good, const char *what)
{
	if (!good)
		err(1, "%s", what);
}

/* Check that t/upgrade has a sample of the format `name`, by looking up the
 * hash of the first 64 KiB of `file`. Then remove the file. */
static void
file_is(const char *name, const char *file)
{
	static uint8_t bytes[65536];
	char path[PATH_MAX + NAME_MAX];
	size_t len;
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, file);
	f = need(fopen(path, "r"));
	len = fread(bytes, 1, sizeof(bytes), f);
	(void)fclose(f);
	(void)unlink(path);
	format_is(name, bytes, len);
}

/* Files of a bookie. */

static void
journal(void)
{
	static const uint8_t key[BATCH_KEY] = "0123456789abcde";
	static uint8_t bytes[BATCH_MAX];
	struct segment *s = need(segment_create(dir, SEGMENT_SIZE_MIN, 7, 3,
	    SEGMENT_VERSION, NULL, NULL));
	struct batch b;

	segment_free(s);
	file_is("segment of the journal", "journal.0000000000000007");
	batch_init(&b, bytes);
	memcpy(batch_open_record(&b, 5), "hello", 5);
	batch_close_record(&b, 5, 1, BATCH_UNFINISHED);
	format_is("batch of the journal", bytes,
	    batch_finalize(&b, &(struct batch_location){7, 8, 8192, key}));
}

static void
manifest(void)
{
	struct manifest *m = need(manifest_create(dir, true));
	struct manifest_file f = {MANIFEST_LOG, true, 1, 2, 3, 4, 5, 0, 0};

	needs(manifest_put(m, &f) == 0 && manifest_set_generation(m, 6) == 0,
	    "a manifest");
	manifest_close(m);
	file_is("manifest", "MANIFEST");
}

static void
log_and_index(void)
{
	static const uint32_t replaced[] = {1, 2};
	struct bk_batch_entry e = {{9, 4, 3, 5}, bk_text_bytes("hello"), 7,
	    BK_DIGEST_CRC32C};
	struct bk_batch_builder builder = {0};
	struct bk_buf batch = {0};
	const struct ledger_state state = {.ledger_id = 9,
	    .log = 3,
	    .min_log = 1,
	    .fenced = true,
	    .limbo = true,
	    .has_key = true,
	    .key = bk_text_bytes("key"),
	    .packet = bk_text_bytes("lac")};
	struct index_entry r = {.ledger_id = 9, .lac = 3};
	struct entrylog *log = need(entrylog_new(dir, 3));
	struct index_writer *index = need(index_writer_new(dir, 3, 3, 0, 5, 1));
	uint8_t encoded[STATE_MAX];
	const struct bk_bytes bytes = {encoded, state_size(&state)};
	uint64_t written;

	state_encode(&state, encoded);
	needs(bk_batch_add(&builder, &e) == 0, "an entry");
	e.header.entry_id = 6;
	needs(bk_batch_add(&builder, &e) == 0 &&
		bk_batch_finish(&builder, NULL, &batch) == 0 &&
		entrylog_extent(log, bk_buf_content(&batch), &r) == 0 &&
		entrylog_state(log, bytes) == 0 &&
		entrylog_finish(log, &(struct entrylog_trailer){5, replaced, 2},
		    &written) == 0,
	    "an entry log");
	bk_batch_builder_fini(&builder);
	bk_buf_fini(&batch);
	file_is("entry log", "00000003.log");
	needs(index_writer_entry(index, &r) == 0 &&
		index_writer_state(index, bytes) == 0 &&
		index_writer_replaced(index, 1) == 0,
	    "an index");
	index_unref(need(index_writer_finish(index)));
	file_is("index file", "00000003-00000003.index");
}

/* The embedded store. */

static void
put_record(struct bk_lmdb_txn *tx, const struct bk_lmdb_key *key,
    struct bk_buf *all)
{
	struct bk_bytes value;

	needs(bk_lmdb_get(tx, key, &value) == BK_OK &&
		bk_buf_put(all, key->bytes, key->len) == 0 &&
		bk_buf_put(all, value.data, value.len) == 0,
	    "a record of the store");
}

static void
embedded_store(void)
{
	char made[BK_PATH_MAX + 1], large[2000] = "large";
	const struct bk_bytes data = {(const uint8_t *)large, sizeof(large)};
	struct bk_lmdb_txn tx;
	struct bk_lmdb *store;
	struct bk_lmdb_key key;
	struct bk_buf all;
	const char *why;

	bk_buf_init(&all);
	needs(bk_lmdb_open(dir, true, &store, &why) == BK_OK, "a store");
	needs(bk_lmdb_try_lock(store) &&
		bk_lmdb_begin(&tx, store, true) == BK_OK,
	    "a transaction");
	tx.now_ms = 1;
	needs(bk_lmdb_create(&tx, "/a", data, BK_NODE_EPHEMERAL, 7, made) ==
		    BK_OK &&
		bk_lmdb_session_put(&tx, 7, bk_text_bytes("me")) == BK_OK,
	    "nodes");
	bk_lmdb_key_text(&key, BK_LMDB_META, "format", 6);
	put_record(&tx, &key, &all);
	bk_lmdb_key_node(&key, "/a");
	put_record(&tx, &key, &all);
	bk_lmdb_key_text(&key, BK_LMDB_DATA, "/a", 2);
	put_record(&tx, &key, &all);
	bk_lmdb_key_id(&key, BK_LMDB_EPHEMERAL, 7, "/a");
	put_record(&tx, &key, &all);
	bk_lmdb_key_id(&key, BK_LMDB_SESSION, 7, "");
	put_record(&tx, &key, &all);
	bk_lmdb_abort(&tx);
	bk_lmdb_unlock(store);
	bk_lmdb_close(store);
	format_put("embedded store", 0, &all);
}

/* Nodes. */

static void
chains_and_orders(void)
{
	const struct bk_chain chain = {.id = 12,
	    .epoch = 3,
	    .state = BK_CHAIN_WRITING,
	    .first = 1,
	    .count = 2,
	    .lock_owner = "host 1 boot 2",
	    .ensemble_size = 3,
	    .write_quorum = 2,
	    .ack_quorum = 2,
	    .deleted_ms = 4,
	    .keep_age_ms = 5,
	    .keep_bytes = 6,
	    .keep_count = 7,
	    .roll_bytes = 8,
	    .roll_age_ms = 9};
	struct bk_chain_page page = {.ledgers = {-1, 1017}, .n = 2};
	struct bk_admin_cmd order = {.verb = "compact",
	    .arg = "all",
	    .state = BK_ADMIN_CMD_DONE,
	    .status = BK_EIO,
	    .text = "why"};
	char id[] = "b1", place[] = "/journal", data[] = "1\t/data";
	struct bk_cookie cookie = {5, id, place, data, NULL, id};
	struct bk_buf b;

	bk_buf_init(&b);
	format_put("chain of a name", bk_chain_encode(&chain, &b), &b);
	format_put("page of a chain", bk_chain_page_encode(&page, &b), &b);
	format_put("order to a bookie", bk_admin_cmd_encode(&order, &b), &b);
	format_put("cookie", bk_cookie_encode(&cookie, &b), &b);
}

static void
nodes_of_hubs(void)
{
	struct bk_region region = {.name = "west",
	    .instance = "0123456789abcdef0123456789abcdef",
	    .key = "0123456789abcde",
	    .nshards = 4};
	struct bk_hub_info hub = {.id = "0123456789abcdef",
	    .tcp = "host:1",
	    .outside = "far:2",
	    .unix_path = "/hub",
	    .host = "host",
	    .pid = 7};
	struct bk_shard_ledger ledgers[] = {{3, 9, 1017, true},
	    {12, 12, 1020, false}};
	struct bk_shard shard = {.epoch = 6,
	    .snapshot = {12, 345},
	    .next = 15,
	    .ledgers = ledgers,
	    .nledgers = 2};
	struct bk_buf b;

	bk_buf_init(&b);
	bk_shard_next_term(&shard, hub.id);
	format_put("region", bk_region_encode(&region, &b), &b);
	format_put("hub", bk_hub_info_encode(&hub, &b), &b);
	format_put("shard", bk_shard_encode(&shard, &b), &b);
	shard.has_loss = true;
	shard.loss_ms = 16;
	format_put("shard with a loss", bk_shard_encode(&shard, &b), &b);
}

static void
encrypted_entry(void)
{
	static const char file[] = "bk-seal-1 000102030405060708090a0b0c0d0e0f"
				   "101112131415161718191a1b1c1d1e1f\n";
	const struct bk_encrypted_span span = {8, 9, 10};
	uint8_t encrypted[5 + BK_ENCRYPT_OVERHEAD];
	uint8_t batch[5 + BK_ENCRYPT_BATCH_OVERHEAD];
	struct bk_encryptor e;
	struct bk_keyring *s = need(calloc(1, sizeof(*s)));
	const char *why;
	unsigned line;

	needs(bk_keyring_init(s, bk_text_bytes(file), &why, &line) == 0,
	    "a key");
	bk_encrypt_entry(s, 7, 8, bk_text_bytes("hello"), encrypted);
	format_is("sealed entry", encrypted, sizeof(encrypted));
	bk_encryptor_init(&e, s, 1);
	bk_encryptor_batch(&e, 7, &span, bk_text_bytes("hello"), batch);
	format_is("sealed batch", batch, sizeof(batch));
	bk_keyring_fini(s);
	free(s);
}

static void
remove_all(void)
{
	char command[PATH_MAX + 16];

	(void)snprintf(command, sizeof(command), "rm -r '%s'", dir);
	needs(system(command) == 0, dir);
}

int
main(int argc, char **argv)
{
	const char *tmp = getenv("TMPDIR");

	formats_begin(argc, argv);
	(void)snprintf(dir, sizeof(dir), "%s/bk-formats.XXXXXX",
	    tmp == NULL ? "/tmp" : tmp);
	need(mkdtemp(dir));
	journal();
	manifest();
	log_and_index();
	embedded_store();
	chains_and_orders();
	nodes_of_hubs();
	encrypted_entry();
	remove_all();
	return (formats_end());
}
