/*
 * append_only.c - sends requests of limited peers to the bookie's server and its real
 * storage, and checks which are refused. files: in memory
 */
#include "base/log/log.h"
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/serve.h"
#include "client/core/credentials.h"
#include "loop/conn/secure.h"
#include "meta/chain/chain.h"
#include "meta/ledger/ledger_tree.h"
#include "meta/store/node.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"
#include "t/sim/meta/meta_mem.h"
#include "wire/bookie/batch.h"

#include <err.h>
#include <netinet/in.h>
#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#define LIMIT (60 * BK_SECOND)
#define HUGE_ID (INT64_C(1) << 62)
#define FRAME_MAX 10000
#define SELF "self:3181"

/* Each script has a new ledger of app.127.0.0.1, which only this bookie stores. */
enum ledger_flags {
	SHARED = 1 << 0,   /* Another bookie can acknowledge its entries. */
	REPLACED = 1 << 1, /* This bookie joined in its second fragment. */
	LAGGED = 1 << 2,   /* Its entries may be out of order by a second. */
	UNCHAINED = 1 << 3,
	OF_HUB = 1 << 4,
	FOREIGN = 1 << 5, /* It belongs to app.db. */
	MISSING = 1 << 6,
	CORRUPT = 1 << 7,
	LIMBO = 1 << 8,
};

enum request_flags {
	BATCH = 1 << 0,
	RUN = 1 << 1, /* The batch also has the next entry. */
	RECOVERY = 1 << 2,
	OPAQUE = 1 << 3, /* The batch keeps the entry's digest. */
	BAD_DIGEST = 1 << 4,
	WRONG_KEY = 1 << 5,
	OTHER_LEDGER =
	    1 << 6, /* The body names another ledger than the header. */
	OTHER_ENTRY = 1 << 7,
	OTHER_TEXT = 1 << 8,
	VOLATILE = 1 << 9,
	ZERO_KEY = 1 << 10,
	NEGATIVE = 1 << 11,   /* The request has a negative ledger id. */
	UNLISTED = 1 << 13,   /* The peer loses its line before the request. */
	OVERLOADED = 1 << 12, /* The client has many unsent responses. */
};

struct step {
	enum {
		END,
		ADD,
		LAC,
		READ,
		FENCE,
		HAS_LAC,
		LIST,
		QUERY_HUBS,
		CLOSE,
		RESTART,
		READ_ONLY,
		AS
	} action;
	int64_t entry, lac, time_ms, length;
	unsigned flags;
	enum bk_status status;
	const char *rights;
	const char *why; /* A part of the explanation of a refusal. */
	size_t
	    body_len; /* If this is not 0, the body is cut or padded to it. */
};

/* clang-format off */
#define ENTRY(id, ...) {ADD, .entry = id, .lac = (id) - 1, __VA_ARGS__}
#define BAD .status = BK_EBADREQ
#define DENIED .status = BK_EUA

static const struct script {
	const char *name;
	unsigned ledger;
	struct step steps[10];
} scripts[] = {
    {"a request names the same ids in its header and its body", 0, {
	{AS, .rights = "add"}, ENTRY(0, .flags = OTHER_LEDGER, BAD),
	ENTRY(0, .flags = OTHER_ENTRY, BAD), ENTRY(0, .body_len = 15, BAD),
	ENTRY(0, .flags = BATCH, .body_len = 24, BAD), {LAC, .flags = OTHER_LEDGER, BAD},
	{LAC, .body_len = 15, BAD}, {LAC, .body_len = 200, BAD},
	{LAC, .body_len = 200, .flags = VOLATILE, BAD}, ENTRY(0, .body_len = FRAME_MAX, BAD)}},
    {"a negative id names no ledger", MISSING, {
	{READ, .flags = NEGATIVE, DENIED}, {AS, .rights = "read"},
	{READ, .flags = NEGATIVE, BAD}}},
    {"a machine uses only its own ledgers", FOREIGN, {
	ENTRY(0, DENIED), {LAC, DENIED}, {READ, DENIED}, {FENCE, DENIED},
	{AS, .rights = "own read=app.db"}, {READ, .status = BK_ENOLEDGER},
	{FENCE, DENIED}, ENTRY(0, DENIED)}},
    {"a machine reads a hub's ledger only with the right subscribe", OF_HUB | UNCHAINED, {
	{AS, .rights = "own read"}, {READ, DENIED, .why = "'subscribe'"},
	{QUERY_HUBS, DENIED},
	{AS, .rights = "own read subscribe"}, {READ, .status = BK_ENOLEDGER},
	{AS, .rights = "read"}, {READ, .status = BK_ENOLEDGER}}},
    {"a refusal names only a log that the peer may see", FOREIGN, {
	{READ, DENIED, .why = "'read'"}, {AS, .rights = "own add=app.db"},
	{READ, DENIED, .why = "'read=app.db'"}, {AS, .rights = "add=app.db"},
	{READ, DENIED, .why = "'read'"}, {AS, .rights = "read=app.db"}, ENTRY(0, DENIED, .why = "'add'")}},
    {"a machine cannot append to an index", UNCHAINED, {
	ENTRY(0, DENIED), ENTRY(0, .flags = ZERO_KEY, DENIED)}},
    {"a machine cannot use a ledger with invalid metadata", CORRUPT, {
	ENTRY(0, DENIED), {READ, DENIED, .why = "subscribe"}}},
    {"only an admitted key learns that a ledger is missing", MISSING, {
	ENTRY(0, .status = BK_EFENCED), {READ, .status = BK_ENOLEDGER},
	{AS, .rights = "read=x"}, {READ, DENIED}, {AS, .rights = "plain own"},
	{READ, DENIED}}},
    {"a machine must use the ledger's master key", 0, {
	ENTRY(0, .flags = WRONG_KEY, DENIED), {LAC, .lac = -1, .flags = WRONG_KEY, DENIED},
	{FENCE, .flags = WRONG_KEY, DENIED}, ENTRY(0), {READ, .flags = WRONG_KEY}}},
    {"entries and LACs need a valid digest", 0, {
	ENTRY(0, .flags = BAD_DIGEST, BAD), ENTRY(0, .flags = BATCH | BAD_DIGEST, BAD),
	ENTRY(0, .flags = BATCH | OPAQUE), {LAC, .flags = BAD_DIGEST, BAD}, {.action = LAC}}},
    {"an entry has a valid id, LAC and time", SHARED, {
	{ADD, .entry = 0, .lac = 0, BAD}, {ADD, .entry = 0, .lac = 0, .flags = BATCH, BAD},
	ENTRY(HUGE_ID, BAD), ENTRY(HUGE_ID - 1, .flags = BATCH | RUN, BAD),
	ENTRY(0, .time_ms = -1, BAD), {LAC, .lac = HUGE_ID, BAD}}},
    {"a bookie that gets every entry accepts no gap", 0, {
	{LAC, .lac = 0, BAD}, ENTRY(0), ENTRY(2, .status = BK_ETOOMANY),
	ENTRY(2, .flags = BATCH, .status = BK_ETOOMANY), {LAC, .lac = 1, BAD},
	ENTRY(1, .flags = BATCH | RUN), {LAC, .lac = 2}}},
    {"a bookie of a larger ensemble accepts a gap", SHARED, {ENTRY(2), {LAC, .lac = 5}}},
    {"a bookie that has replaced another accepts a gap", REPLACED, {ENTRY(7), {LAC, .lac = 9}}},
    {"a bookie that may have lost entries accepts a gap", LIMBO, {ENTRY(2), {LAC, .lac = 5}}},
    {"an entry is not older than an earlier one", SHARED, {
	ENTRY(0, .time_ms = 5000), ENTRY(1, .time_ms = 4999, BAD), ENTRY(1, BAD),
	ENTRY(3, .time_ms = 7000), ENTRY(1, .time_ms = 4999, BAD),
	ENTRY(1, .time_ms = 6000), ENTRY(0, .time_ms = 5000),
	ENTRY(4, .time_ms = 6999, BAD)}},
    {"the order also covers the entries of another writer", 0, {
	{AS, .rights = "add"}, ENTRY(0, .time_ms = 5000), {AS, .rights = "own"},
	ENTRY(1, .time_ms = 4999, BAD)}},
    {"a declared lag allows only that much disorder", LAGGED, {
	ENTRY(0, .time_ms = 5000), ENTRY(1, .time_ms = 4000), ENTRY(2, .time_ms = 3999, BAD)}},
    {"neither an entry nor a LAC lowers the LAC", 0, {
	ENTRY(0), ENTRY(1), {ADD, .entry = 2, .lac = -1}, {HAS_LAC, .lac = 0},
	ENTRY(3), {ADD, .entry = 4, .lac = -1}, {HAS_LAC, .lac = 2},
	{LAC, .lac = 1}, {HAS_LAC, .lac = 2}}},
    {"a recovery add does not lower the LAC, even at a read-only bookie", 0, {
	ENTRY(0), ENTRY(1), {.action = READ_ONLY},
	{ADD, .entry = 2, .lac = -1, .flags = RECOVERY}, {HAS_LAC, .lac = 0}}},
    {"only another key can repair a stored entry, or give it a time", 0, {
	{AS, .rights = "add"}, ENTRY(0, .flags = BAD_DIGEST), {AS, .rights = "own"},
	ENTRY(0, .flags = RECOVERY, .status = BK_EIO), {AS, .rights = "add"},
	ENTRY(0, .flags = RECOVERY), ENTRY(0, .time_ms = 5000), {AS, .rights = "own"},
	ENTRY(1, .time_ms = 4999, BAD)}},
    {"a repaired entry replaces the damaged one", 0, {
	{AS, .rights = "add"}, ENTRY(0, .flags = BAD_DIGEST), ENTRY(0, .flags = RECOVERY),
	{AS, .rights = "own"}, ENTRY(0)}},
    {"an overloaded bookie refuses a large reader", 0, {
	ENTRY(0), {LIST, .flags = OVERLOADED, .status = BK_ETOOMANY},
	{HAS_LAC, .lac = -1, .flags = OVERLOADED, .status = BK_ETOOMANY}}},
    {"a peer that is no longer listed has no right", 0, {
	ENTRY(0), {READ, .flags = UNLISTED, DENIED}}},
    {"a stored entry is never replaced", SHARED, {
	ENTRY(0), ENTRY(0), ENTRY(0, .flags = OTHER_TEXT, .status = BK_EFENCED),
	ENTRY(0, .flags = OTHER_TEXT | RECOVERY, .status = BK_EIO),
	ENTRY(0, .flags = OTHER_TEXT | BATCH, .status = BK_EFENCED),
	{.action = RESTART},
	ENTRY(0, .flags = OTHER_TEXT | RECOVERY | BATCH, .status = BK_EIO),
	{AS, .rights = "add"}, ENTRY(0, .flags = OTHER_TEXT, .status = BK_EFENCED),
	ENTRY(0, .flags = OTHER_TEXT | RECOVERY, .status = BK_EIO)}},
    {"a repeated entry keeps its stored header", 0, {
	ENTRY(0, .length = 1), ENTRY(0, .length = 9), {READ, .length = 1}, {.action = RESTART},
	ENTRY(0, .length = 9, .flags = RECOVERY), {READ, .length = 1},
	ENTRY(0, .length = 9, .flags = RECOVERY | BATCH), {READ, .length = 1}}},
    {"a length is never negative, even at the end of a batch", 0, {
	ENTRY(0, .length = -7, BAD), ENTRY(0, .length = INT64_MAX, .flags = BATCH, BAD),
	ENTRY(0, .length = INT64_MAX)}},
    {"a closed ledger gets no further entry", 0, {
	ENTRY(0), {.action = CLOSE}, ENTRY(1, .status = BK_EFENCED),
	ENTRY(1, .flags = BATCH, .status = BK_EFENCED),
	ENTRY(1, .flags = RECOVERY, .status = BK_EIO), ENTRY(0)}},
};
/* clang-format on */

static struct store_fixture storage;
static struct server *server;
static struct mem_store *meta;
static struct bk_tree tree = {.root = "/ledgers"};
static struct bk_trust *server_trust, *client_trust;
static struct bk_security security;
static struct bk_conn *conn;

static int64_t ledger_id;
static struct bk_ledger_meta ledger;
static struct bk_ledger_keys keys;
static bool has_response;
static struct bk_response response;
static char explanation[200];
static int64_t reported_lac, reported_length;

static bool
on_frame(void *, uint8_t *payload, size_t len)
{
	has_response = bk_response_decode(payload, len, &response) == BK_OK;
	(void)snprintf(explanation, sizeof(explanation), "%.*s",
	    (int)response.body.len,
	    response.body.len > 0 ? (const char *)response.body.data : "");
	reported_lac = response.lac_body.len >= 16 ?
	    (int64_t)bk_be64_get(response.lac_body.data + 8) :
	    -1;
	reported_length = response.body.len >= 32 ?
	    (int64_t)bk_be64_get(response.body.data + 24) :
	    0;
	return (true);
}

static void
on_end(void *, enum bk_conn_end, const char *what)
{
	errx(1, "the connection has ended: %s", what);
}

/* Both sides have the same key. The rights may begin with "plain". */
static struct bk_trust *
load_trust(const char *name, const char *rights)
{
	char key[ST_PATH + 8], peers[ST_PATH + 8], why[BK_TRUST_WHY];
	char public[BK_PUBLIC_KEY_TEXT] = "";
	struct bk_identity id;
	struct bk_trust *trust;
	FILE *f;

	(void)snprintf(key, sizeof(key), "%s/key", storage.root);
	(void)snprintf(peers, sizeof(peers), "%s/peers", storage.root);
	(void)bk_identity_create(key, &id);
	if (bk_identity_read(key, &id) != BK_OK ||
	    (f = fopen(peers, "w")) == NULL)
		err(1, "%s", storage.root);
	if (strncmp(rights, "plain", 5) != 0)
		bk_public_key_print(id.public, public);
	(void)fprintf(f, "%s %s %s\n", name, public, rights);
	(void)fclose(f);
	if ((trust = bk_trust_open(key, peers, why)) == NULL)
		errx(1, "%s", why);
	return (trust);
}

/* Connect through TCP, because a peer on a Unix socket has all rights. */
static void
connect_as(const char *rights)
{
	static const struct bk_conn_config config = {.max_frame = 1 << 20};
	static const struct bk_conn_events events = {on_frame, .end = on_end};
	struct sockaddr_in at = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct sockaddr *address = (struct sockaddr *)&at;
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	socklen_t len = sizeof(at);

	bk_conn_free(conn);
	bk_trust_replace(server_trust, load_trust("127.0.0.1", rights));
	if (bind(listener, address, len) == -1 || listen(listener, 1) == -1 ||
	    getsockname(listener, address, &len) == -1)
		err(1, "listen");
	(void)connect(fd, address, len);
	if (bk_conn_set_adopt(server_connections(server),
		accept4(listener, NULL, NULL, SOCK_NONBLOCK)) == -1)
		err(1, "accept");
	(void)close(listener);
	conn = bk_conn_new(storage.loop, fd, &config, &events, NULL);
	if (strncmp(rights, "plain", 5) != 0)
		bk_conn_secure(conn, &security);
}

static void
store_ledger_metadata(bool is_corrupt)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf data = {0};

	(void)bk_ledger_path(&tree, ledger_id, path);
	mem_put(meta, path, "corrupt");
	if (!is_corrupt &&
	    (bk_ledger_meta_encode(&ledger, &data) != 0 ||
		bk_node_set(tree.meta, path, bk_buf_content(&data),
		    BK_ANY_VERSION, NULL) != BK_OK))
		errx(1, "cannot store %s", path);
	bk_buf_fini(&data);
}

static void
set_key(const char *key, const char *value)
{
	(void)bk_ledger_meta_set_custom(&ledger, key, value, strlen(value));
}

static void
create_ledger(unsigned flags)
{
	const char *bookies[] = {SELF, "other:3181"};

	ledger_id++;
	bk_ledger_meta_fini(&ledger);
	ledger.ensemble_size = ledger.write_quorum = flags & SHARED ? 2 : 1;
	ledger.ack_quorum = 1;
	if (flags & REPLACED)
		(void)bk_ledger_meta_append(&ledger, 0, bookies + 1);
	(void)bk_ledger_meta_append(&ledger, flags & REPLACED ? 5 : 0, bookies);
	if (flags & OF_HUB)
		set_key("bk.shard", "0");
	else
		set_key(BK_NAME_KEY,
		    flags & FOREIGN ? "app.db" : "app.127.0.0.1");
	if (!(flags & UNCHAINED))
		set_key(flags & LAGGED ? BK_LAG_CHAIN_KEY : BK_CHAIN_KEY, "1");
	if (flags & LAGGED)
		set_key(BK_LAG_KEY, "1000");
	(void)bk_ledger_keys_derive(&ledger, NULL, &keys);
	if (flags & LIMBO)
		(void)store_limbo_begin(storage.store, &ledger_id, 1);
	if (!(flags & MISSING))
		store_ledger_metadata(flags & CORRUPT);
}

static void
encode_entry(const struct step *s, int64_t id, struct bk_buf *body)
{
	struct bk_batch_entry e = {{id, s->entry, s->lac, s->length},
	    bk_text_bytes(s->flags & OTHER_TEXT ? "y" : "x"), s->time_ms,
	    (int)keys.digester.type};
	struct bk_batch_builder batch = {0};
	struct bk_buf single = {0};

	(void)bk_batch_entry_rebuild(&e, s->flags & BATCH ? &single : body);
	if (s->flags & BAD_DIGEST)
		bk_buf_head(s->flags & BATCH ? &single : body)[32] ^= 1;
	if (!(s->flags & BATCH))
		return;
	if (s->flags & (OPAQUE | BAD_DIGEST)) {
		e.digest = BK_BATCH_OPAQUE;
		e.payload = (struct bk_bytes){bk_buf_head(&single) + 24,
		    bk_buf_len(&single) - 24};
	}
	(void)bk_batch_add(&batch, &e);
	e.header.entry_id++;
	e.header.length += e.header.length < INT64_MAX;
	if (s->flags & RUN)
		(void)bk_batch_add(&batch, &e);
	(void)bk_batch_finish(&batch, NULL, body);
	bk_batch_builder_fini(&batch);
	bk_buf_fini(&single);
}

static void
encode_body(const struct step *s, struct bk_buf *body)
{
	int64_t id = ledger_id + (s->flags & OTHER_LEDGER ? 1000 : 0);
	uint8_t packet[BK_LAC_PACKET_MAX];

	if (s->action == ADD) {
		encode_entry(s, id, body);
	} else if (s->action == LAC) {
		size_t len = bk_lac_encode(&keys.digester, id, s->lac, packet);

		packet[len - 1] ^= (s->flags & BAD_DIGEST) != 0;
		(void)bk_buf_put(body, packet, len);
	}
	while (bk_buf_len(body) < s->body_len)
		(void)bk_buf_put(body, "", 1);
}

static enum bk_status
call(const struct step *s)
{
	static const enum bk_op ops[] = {[ADD] = BK_OP_ADD,
	    [LAC] = BK_OP_WRITE_LAC,
	    [READ] = BK_OP_READ,
	    [FENCE] = BK_OP_READ,
	    [HAS_LAC] = BK_OP_READ_LAC,
	    [LIST] = BK_OP_LIST,
	    [QUERY_HUBS] = BK_OP_BOOKIE_INFO};
	int64_t deadline = bk_clock_now() + LIMIT;
	struct bk_ledger_keys used = keys;
	struct bk_buf body = {0};
	struct bk_request req = {.version = 3,
	    .op = s->flags & BATCH ? BK_OP_ADD_BATCH : ops[s->action],
	    .flags = BK_REQ_KEY | BK_REQ_VERIFIES |
		(s->action == FENCE ? BK_REQ_FENCE : 0) |
		(s->flags & RECOVERY ? BK_REQ_RECOVERY | BK_REQ_HIGH_PRIORITY :
				       0) |
		(s->flags & VOLATILE ? BK_REQ_VOLATILE : 0),
	    .ledger_id = s->flags & NEGATIVE ? -5 : ledger_id,
	    .entry_id = s->entry + ((s->flags & OTHER_ENTRY) != 0),
	    .intent =
		s->action == QUERY_HUBS ? BK_INTENT_READ_HUBS : BK_INTENT_NONE,
	    .lac = s->lac,
	    .time_ms = s->flags & BATCH ? 0 : s->time_ms,
	    .master_key = {used.key, sizeof(used.key)}};

	used.key[0] ^= (s->flags & WRONG_KEY) != 0;
	if (s->flags & ZERO_KEY)
		memset(used.key, 0, sizeof(used.key));
	encode_body(s, &body);
	req.body = (struct bk_bytes){bk_buf_head(&body),
	    s->body_len > 0 ? s->body_len : bk_buf_len(&body)};
	if (bk_request_encode(&req, bk_conn_out(conn)) != 0)
		errx(1, "cannot encode a request");
	bk_conn_flush(conn);
	bk_buf_fini(&body);
	for (has_response = false;
	     !has_response && bk_clock_now() < deadline;) {
		(void)bk_loop_run_until(storage.loop, &has_response,
		    bk_clock_now() + BK_MS / 4);
		server_synced(server, storage.synced);
	}
	return (has_response ? response.status : BK_ETIMEOUT);
}

static void
start_server(void)
{
	server = server_new(storage.loop, storage.store,
	    &(struct server_config){server_trust, &tree, SELF, 100, FRAME_MAX,
		.max_queued_bytes = 1000000, .frame_timeout = LIMIT,
		.write_timeout = LIMIT});
}

/* This moves the entries from memory to files. */
static void
restart(void)
{
	bk_conn_free(conn);
	conn = NULL;
	server_free(server);
	st_reopen(&storage);
	start_server();
	connect_as("own");
}

static void
check_request(const struct step *s, ptrdiff_t number)
{
	size_t load = s->flags & OVERLOADED ? (size_t)1 << 30 : 0;
	uint64_t adds = server->counts.adds;
	struct client *c;

	TAILQ_FOREACH(c, &server->all, all) {
		c->assembling = load;
		if (s->flags & UNLISTED)
			c->peer.line = NULL;
	}
	server->queued_bytes += load;
	is_str(bk_status_name(call(s)), bk_status_name(s->status), "step %td",
	    number);
	server->queued_bytes -= load;
	if (s->why != NULL)
		ok(strstr(explanation, s->why) != NULL, "%s", explanation);
	if (s->action == ADD && s->body_len > 0)
		is_int(server->counts.adds, adds + 1, "it counts as one add");
}

static void
play(const struct script *script)
{
	const struct step *end = script->steps + 10;

	tap_case("%s", script->name);
	store_set_readonly(storage.store, false);
	connect_as("own");
	create_ledger(script->ledger);
	for (const struct step *s = script->steps; s < end && s->action; s++) {
		if (s->action == AS) {
			connect_as(s->rights);
		} else if (s->action == CLOSE) {
			ledger.state = BK_LEDGER_CLOSED;
			ledger.last_entry = 0;
			store_ledger_metadata(false);
		} else if (s->action == READ_ONLY) {
			store_set_readonly(storage.store, true);
		} else if (s->action == RESTART) {
			restart();
		} else {
			check_request(s, s - script->steps);
		}
		if (s->action == READ && s->status == BK_OK)
			is_int(reported_length, s->length, "the stored length");
		if (s->action == HAS_LAC)
			is_int(reported_lac, s->lac, "the explicit LAC");
	}
}

int
main(void)
{
	bk_log_init("append_only", BK_LOG_ERROR, true);
	st_init(&storage, 1);
	if (sodium_init() == -1 || st_open(&storage) != BK_OK)
		errx(1, "cannot open the storage");
	meta = mem_store_new(bk_loop_env(storage.loop));
	tree.meta = mem_client_new(meta, NULL, NULL);
	server_trust = load_trust("*", "");
	client_trust = load_trust("*", "");
	security = (struct bk_security){client_trust, &bk_bookie_envelope, SELF,
	    .strict = true};
	start_server();
	bk_ledger_meta_init(&ledger);
	for (size_t i = 0; i < sizeof(scripts) / sizeof(*scripts); i++)
		play(&scripts[i]);
	bk_ledger_meta_fini(&ledger);
	bk_conn_free(conn);
	server_free(server);
	bk_meta_close(tree.meta);
	mem_store_free(meta);
	st_fini(&storage);
	bk_trust_close(server_trust);
	bk_trust_close(client_trust);
	return (tap_done());
}
