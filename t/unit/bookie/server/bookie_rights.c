/*
 * bookie_rights.c - sends each kind of request with each set of rights, and
 * checks that the bookie itself refuses those that the peers file does not allow.
 */
#include "crypto/trust.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"
#include "t/lib/fixtures/fakepeer.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/test_dir.h"
#include "t/sim/meta/meta_mem.h"

#include <fcntl.h>
#include <netinet/in.h>

#define FENCE (BK_REQ_FENCE | BK_REQ_KEY)
#define POLL (BK_REQ_PREVIOUS_LAC | BK_REQ_TIMEOUT | BK_REQ_PIGGYBACK)

enum { ADD = 1, READ = 2, ADMIN = 4, MONITOR = 8 };

static const struct grant {
	const char *text;
	unsigned rights;
} grants[] = {{"add", ADD}, {"read", READ}, {"add read", ADD | READ},
    {"admin", ADMIN}, {"monitor", MONITOR}, {"add=other read=other", 0}};

static const struct action {
	const char *name;
	enum bk_op op;
	unsigned flags;
	enum bk_intent intent;
	unsigned all, any; /* The peer needs all of `all`, or one of `any`. */
} actions[] = {
    {"an add", BK_OP_ADD, .all = ADD},
    {"a recovery add", BK_OP_ADD, BK_REQ_RECOVERY, .all = ADD},
    {"an add of a batch", BK_OP_ADD_BATCH, .all = ADD},
    {"an explicit LAC", BK_OP_WRITE_LAC, .all = ADD},
    {"a force request", BK_OP_FORCE, .all = ADD},
    {"a read", BK_OP_READ, .all = READ},
    {"a batch read", BK_OP_BATCH_READ, .all = READ},
    {"a read of the LAC", BK_OP_READ_LAC, .all = READ},
    {"a list", BK_OP_LIST, .all = READ},
    {"a fencing read", BK_OP_READ, FENCE, .all = ADD | READ},
    {"a fencing batch read", BK_OP_BATCH_READ, FENCE, .all = ADD | READ},
    {"a query for writing", BK_OP_BOOKIE_INFO, 0, BK_INTENT_WRITE, .all = ADD},
    {"a query for recovery", BK_OP_BOOKIE_INFO, 0, BK_INTENT_RECOVER,
	.all = ADD | READ},
    {"a query for management", BK_OP_BOOKIE_INFO, 0, BK_INTENT_MANAGE,
	.any = ADD | ADMIN},
    {"a query for administration", BK_OP_BOOKIE_INFO, 0, BK_INTENT_ADMINISTER,
	.all = ADMIN},
};

static struct bk_trust *trust;
static char dir[200];

#define HUB_LEDGER 3
#define DELETED_LEDGER 4

/* Give every peer these rights, also on its open connections. */
static void
grant(const char *rights)
{
	char path[sizeof(dir) + 8], why[BK_TRUST_WHY];
	struct bk_trust *fresh;
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/peers", dir);
	if ((file = fopen(path, "w")) == NULL ||
	    fprintf(file, "127.0.0.1 plain %s\n", rights) < 0 ||
	    fclose(file) != 0)
		err(1, "%s", path);
	if ((fresh = bk_trust_open(NULL, path, why)) == NULL)
		errx(1, "%s", why);
	if (trust == NULL)
		trust = fresh;
	else
		bk_trust_replace(trust, fresh);
}

/* Connect through TCP, because a peer on a Unix socket has all rights. */
static int
dial_loopback(void)
{
	struct sockaddr_in at = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct sockaddr *address = (struct sockaddr *)&at;
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(at);

	if (listener == -1 || fd == -1 || bind(listener, address, len) == -1 ||
	    listen(listener, 1) == -1 ||
	    getsockname(listener, address, &len) == -1 ||
	    connect(fd, address, len) == -1 ||
	    fcntl(fd, F_SETFL, O_NONBLOCK) == -1 ||
	    bk_conn_set_adopt(server_connections(server),
		accept4(listener, NULL, NULL, SOCK_NONBLOCK)) == -1)
		err(1, "dial");
	(void)close(listener);
	return (fd);
}

static struct bk_response
call(int fd, const struct bk_request *req)
{
	send_request(fd, req);
	sync_all();
	return (receive_response(fd));
}

static bool
is_allowed(const struct action *a, unsigned rights)
{
	return (
	    a->any != 0 ? (rights & a->any) != 0 : (rights & a->all) == a->all);
}

static void
test_action(int fd, const struct action *a)
{
	struct bk_request req = request_for(a->op, 1, a->flags);

	tap_case("the bookie checks the peer's rights for %s", a->name);
	req.intent = a->intent;
	req.name = bk_text_bytes("log");
	for (size_t i = 0; i < sizeof(grants) / sizeof(grants[0]); i++) {
		bool is_wanted = is_allowed(a, grants[i].rights);

		grant(grants[i].text);
		ok((call(fd, &req).status != BK_EUA) == is_wanted,
		    "it is %s with '%s'", is_wanted ? "allowed" : "refused",
		    grants[i].text);
	}
}

static const char *
describe(void *arg)
{
	(void)arg;
	return ("state");
}

static void
test_state(int fd)
{
	struct bk_request req = request_for(BK_OP_BOOKIE_INFO, 0, 0);

	tap_case("the bookie describes its state only to a monitor");
	req.requested_info = BK_INFO_STATE;
	grant("monitor");
	is_int(call(fd, &req).body.len, 5, "a monitor gets the state");
	grant("add read");
	is_int(call(fd, &req).body.len, 0, "another peer does not");
}

static void
test_revoked_poll(int fd)
{
	struct bk_request add = request_for(BK_OP_ADD, 2, 0);
	struct bk_request poll = request_for(BK_OP_READ, 2, POLL);

	tap_case("a long poll returns no entry after the right is revoked");
	grant("add read");
	is_int(call(fd, &add).status, BK_OK, "the ledger exists");
	poll.entry_id = -1;
	poll.timeout_ms = LIMIT / BK_MS;
	send_request(fd, &poll);
	expect_silence(fd, "the poll waits");
	grant("add");
	fake_raise(fake_find(2), 1);
	is_int(receive_response(fd).status, BK_EUA, "the poll is refused");
}

static void
put_hub_ledger(const struct bk_tree *tree)
{
	struct bk_ledger_meta m;
	int64_t id;

	require(bk_ledger_read(tree, 1, BK_NO_WATCH, &m, NULL));
	if (bk_ledger_meta_set_number(&m, BK_SHARD_KEY, 0) != 0)
		err(1, "metadata");
	require(bk_ledger_create_node(tree, HUB_LEDGER, &m, &id));
	bk_ledger_meta_fini(&m);
}

static bool
is_refused(int fd, const struct action *a, int64_t ledger_id)
{
	struct bk_request req = request_for(a->op, ledger_id, a->flags);

	return (call(fd, &req).status == BK_EUA);
}

static void
test_hub_ledger(int fd)
{
	tap_case("no request reads a hub's ledger with only own and read");
	for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
		const struct action *a = &actions[i];

		if (a->all != READ)
			continue;
		grant("own read subscribe=*");
		ok(is_refused(fd, a, HUB_LEDGER), "%s is refused", a->name);
		ok(is_refused(fd, a, DELETED_LEDGER),
		    "%s is refused without metadata", a->name);
		ok(!is_refused(fd, a, 1), "%s of another ledger is not",
		    a->name);
		grant("own read subscribe");
		ok(!is_refused(fd, a, HUB_LEDGER), "subscribe allows %s",
		    a->name);
	}
}

static void
test_hub_poll(int fd)
{
	struct bk_request add = request_for(BK_OP_ADD, HUB_LEDGER, 0);
	struct bk_request poll = request_for(BK_OP_READ, HUB_LEDGER, POLL);

	tap_case("a long poll of a hub's ledger ends with the right subscribe");
	grant("add read");
	is_int(call(fd, &add).status, BK_OK, "the ledger exists");
	poll.entry_id = -1;
	poll.timeout_ms = LIMIT / BK_MS;
	send_request(fd, &poll);
	expect_silence(fd, "the poll waits");
	grant("own read");
	fake_raise(fake_find(HUB_LEDGER), 1);
	is_int(receive_response(fd).status, BK_EUA, "the poll is refused");
}

int
main(void)
{
	struct bk_tree tree = {.root = "/ledgers"};
	struct mem_store *meta;
	int fd;

	begin("bookie_rights");
	test_dir_make(dir, sizeof(dir));
	grant("add");
	meta = mem_store_new(bk_loop_env(loop));
	tree.meta = mem_client_new(meta, NULL, NULL);
	require(bk_tree_init(&tree));
	put_closed_ledger(&tree, 1, "127.0.0.1:1", NULL);
	put_hub_ledger(&tree);
	server_free(server);
	server = server_new(loop, &fake,
	    &(struct server_config){.trust = trust,
		.tree = &tree,
		.max_connections = 10,
		.max_queued_bytes = 1000000,
		.frame_timeout = LIMIT,
		.write_timeout = LIMIT,
		.describe = describe});
	if (server == NULL)
		err(1, "server");
	fd = dial_loopback();
	for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++)
		test_action(fd, &actions[i]);
	test_state(fd);
	test_revoked_poll(fd);
	test_hub_ledger(fd);
	test_hub_poll(fd);
	hang_up(fd);
	bk_meta_close(tree.meta);
	mem_store_free(meta);
	finish();
	bk_trust_close(trust);
	test_dir_remove(dir);
	return (tap_done());
}
