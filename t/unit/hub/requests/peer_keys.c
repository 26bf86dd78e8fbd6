/*
 * peer_keys.c - tries every right at a real bookie and a real hub with each key of their
 * peers file, and lets servers and regions present the valid key of another peer.
 *
 * The variable BUILD selects the build directory of the servers.
 */
#include "hub-relay/core/region_wire.h"
#include "hub-relay/region/link_reason.h"
#include "loop/conn/conn.h"
#include "loop/conn/secure.h"
#include "t/lib/hub_process.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "wire/bookie/bookie_msg.h"
#include "wire/hedwig/hedwig.h"

#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define LIMIT (60 * BK_SECOND)
#define RIGHT(name) (1U << BK_MAY_##name)

/* Each peer has its own key file. Both servers use that of "b1". */
static const struct peer {
	const char *name, *grants;
	unsigned rights; /* For the log and the topic "own". */
} peers[] = {
    {"b1", "", ~0U},
    {"adder", "add", RIGHT(ADD)},
    {"reader", "read", RIGHT(READ)},
    {"publisher", "publish", RIGHT(PUBLISH)},
    {"subscriber", "subscribe", RIGHT(SUBSCRIBE)},
    {"admin", "admin", RIGHT(ADMIN) | RIGHT(MONITOR)},
    {"monitor", "monitor", RIGHT(MONITOR)},
    {"west", "relay", RIGHT(RELAY)},
    {"north", "relay", RIGHT(RELAY)},
    {"owner", "add=own publish=own subscribe=own",
	RIGHT(ADD) | RIGHT(PUBLISH) | RIGHT(SUBSCRIBE)},
    {"other", "add=other read=other publish=other subscribe=other", 0},
};
#define PEERS_END (peers + sizeof(peers) / sizeof(*peers))

/* One end of a connection. */
struct end {
	struct bk_security how;
	struct bk_conn *conn;
	struct bk_buf frame; /* The latest one. */
	bool has_news, is_refused;
};

static char dir[PATH_MAX - 64];
static struct bk_loop *loop;
static struct bookie_process bookie, hub;

static void
must(int result)
{
	if (result == -1)
		err(1, "the test cannot continue");
}

/* The result is valid until the next call. */
static const char *
path_of(const char *name)
{
	static char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s.conf", dir, name);
	return (path);
}

/* The first line gives all rights to this address, but only without a key. */
static void
write_files(void)
{
	char text[BK_PUBLIC_KEY_TEXT];
	struct bk_identity id;
	FILE *f;

	if ((f = fopen(path_of("peers"), "w")) == NULL)
		err(1, "peers");
	(void)fprintf(f, "127.0.0.1 plain\nsouth plain relay\n");
	for (const struct peer *p = peers; p < PEERS_END; p++) {
		if (bk_identity_create(path_of(p->name), &id) != BK_OK)
			err(1, "%s", p->name);
		bk_public_key_print(id.public, text);
		(void)fprintf(f, "%s %s %s\n", p->name, text, p->grants);
	}
	must(fclose(f));
	if ((f = fopen(path_of("servers"), "w")) == NULL)
		err(1, "servers");
	(void)fprintf(f, "ensemble 1\nwrite-quorum 1\nack-quorum 1\n");
	(void)fprintf(f, "key-file %s\n", path_of("b1"));
	(void)fprintf(f, "peers-file %s\n", path_of("peers"));
	must(fclose(f));
	must(setenv("BK_CONFIG", path_of("servers"), 1));
}

/* Connections. */

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct end *e = arg;

	bk_buf_fini(&e->frame);
	must(bk_buf_put(&e->frame, payload, len));
	e->has_news = true;
	return (true);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct end *e = arg;

	(void)what;
	e->is_refused = why == BK_CONN_REFUSED;
	e->has_news = true;
}

/* Use the socket with the key of `owner`, or unencrypted if that is NULL. */
static void
end_open(struct end *e, int fd, const char *owner, struct bk_security how)
{
	static const struct bk_conn_config config = {.max_frame = 1 << 20,
	    .out_high = 1 << 20};
	static const struct bk_conn_events events = {.frame = on_frame,
	    .end = on_end};
	char why[BK_TRUST_WHY], key[PATH_MAX];

	*e = (struct end){.how = how};
	must(fd);
	must(fcntl(fd, F_SETFL, O_NONBLOCK));
	if ((e->conn = bk_conn_new(loop, fd, &config, &events, e)) == NULL)
		err(1, "connection");
	if (owner == NULL)
		return;
	(void)snprintf(key, sizeof(key), "%s", path_of(owner));
	if ((e->how.trust = bk_trust_open(key, path_of("peers"), why)) == NULL)
		errx(1, "%s", why);
	bk_conn_secure(e->conn, &e->how);
}

/* Connect to a server, and expect it to have the key of the peer `name`. */
static void
dial(struct end *e, const struct bookie_process *server, const char *owner,
    const char *name)
{
	end_open(e, bookie_process_dial(server), owner,
	    (struct bk_security){.name = name,
		.envelope =
		    server == &hub ? &bk_hub_envelope : &bk_bookie_envelope});
}

static void
end_close(struct end *e)
{
	bk_conn_free(e->conn);
	bk_trust_close(e->how.trust);
	bk_buf_fini(&e->frame);
}

/* Send the queued output, and wait for a frame or the connection's end. */
static void
exchange(struct end *e)
{
	e->has_news = false;
	bk_conn_flush(e->conn);
	(void)bk_loop_run_until(loop, &e->has_news, bk_clock_now() + LIMIT);
	if (!e->has_news)
		errx(1, "the other side is silent");
}

static struct bk_hub_response
ask_hub(struct end *e, struct bk_hub_request r)
{
	struct bk_hub_response response = {.code = BK_HUB_UNEXPECTED};

	r.txn_id = 1;
	must(bk_hub_request_encode(&r, bk_conn_out(e->conn)));
	exchange(e);
	if (!e->is_refused &&
	    bk_hub_response_decode(bk_buf_head(&e->frame),
		bk_buf_len(&e->frame), &response) != BK_OK)
		errx(1, "the hub sent no valid response");
	return (response);
}

static struct bk_response
ask_bookie(struct end *e, struct bk_request r)
{
	struct bk_response response = {.status = BK_EUNREACHABLE};

	r.version = 3;
	r.name = bk_text_bytes("own");
	must(bk_request_encode(&r, bk_conn_out(e->conn)));
	exchange(e);
	if (!e->is_refused &&
	    bk_response_decode(bk_buf_head(&e->frame), bk_buf_len(&e->frame),
		&response) != BK_OK)
		errx(1, "the bookie sent no valid response");
	return (response);
}

/* The tests. */

static void
check_right(const struct peer *p, enum bk_right right, bool is_allowed,
    const char *action)
{
	const bool is_granted = (p->rights & 1U << right) != 0;

	ok(is_allowed == is_granted, "the key of %s may %s%s", p->name,
	    is_granted ? "" : "not ", action);
}

static bool
bookie_allows(struct end *e, enum bk_op op, enum bk_intent intent)
{
	return (
	    ask_bookie(e,
		(struct bk_request){.op = op, .intent = intent, .ledger_id = 0})
		.status != BK_EUA);
}

static void
try_bookie(const struct peer *p)
{
	const struct bk_request state = {.op = BK_OP_BOOKIE_INFO,
	    .requested_info = BK_INFO_STATE};
	struct end e;

	dial(&e, &bookie, p->name, "b1");
	check_right(p, BK_MAY_ADD,
	    bookie_allows(&e, BK_OP_BOOKIE_INFO, BK_INTENT_WRITE), "add");
	check_right(p, BK_MAY_READ, bookie_allows(&e, BK_OP_READ_LAC, 0),
	    "read");
	check_right(p, BK_MAY_ADMIN,
	    bookie_allows(&e, BK_OP_BOOKIE_INFO, BK_INTENT_ADMINISTER),
	    "administer the bookie");
	check_right(p, BK_MAY_MONITOR, ask_bookie(&e, state).body.len > 0,
	    "monitor the bookie");
	end_close(&e);
}

static void
try_hub(const struct peer *p)
{
	static const struct action {
		enum bk_right right;
		enum bk_hub_type type;
		const char *name;
	} actions[] = {
	    {BK_MAY_PUBLISH, BK_HUB_REQ_PUBLISH, "publish"},
	    {BK_MAY_SUBSCRIBE, BK_HUB_REQ_SUBSCRIBE, "subscribe"},
	    {BK_MAY_ADMIN, BK_HUB_REQ_SET_RETENTION, "administer the hub"},
	    {BK_MAY_MONITOR, BK_HUB_REQ_TOPICS, "monitor the hub"},
	    {BK_MAY_RELAY, BK_HUB_REQ_LOST, "relay"},
	};
	struct bk_hub_request r = {.topic = bk_text_bytes("own"),
	    .subscriber = bk_text_bytes("s"),
	    .message.body = bk_text_bytes("m"),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .sub_flags = BK_SUB_QUIET};
	struct end e;

	dial(&e, &hub, p->name, "b1");
	for (size_t i = 0; i < sizeof(actions) / sizeof(*actions); i++) {
		r.type = actions[i].type;
		check_right(p, actions[i].right,
		    ask_hub(&e, r).code == BK_HUB_OK, actions[i].name);
	}
	end_close(&e);
}

/* Return whether the hub believes that the owner of a key is a hub of this region. */
static bool
passes_for(const char *owner, const char *region)
{
	struct bk_hub_response response;
	struct bk_buf who = {0};
	struct end e;
	bool passes;

	region_msg_put(&(struct region_msg){.region = bk_text_bytes(region)},
	    &who);
	dial(&e, &hub, owner, "b1");
	response = ask_hub(&e,
	    (struct bk_hub_request){.type = BK_HUB_REQ_FOLLOW,
		.topic = bk_text_bytes("t"),
		.relay = bk_buf_content(&who)});
	passes = !response.forbidden &&
	    !bk_bytes_equal(response.text, bk_text_bytes(LINK_OTHER_KEY));
	end_close(&e);
	bk_buf_fini(&who);
	return (passes);
}

static void
test_regions(void)
{
	tap_case("only a region's own key replicates in its name");
	for (const struct peer *p = peers; p < PEERS_END; p++) {
		ok(passes_for(p->name, "west") ==
			(strcmp(p->name, "west") == 0),
		    "the key of %s passes for west only if it is west's",
		    p->name);
		ok(!passes_for(p->name, "south"),
		    "the key of %s does not pass for a region without a key",
		    p->name);
	}
	ok(!passes_for(NULL, "west"), "a region with a key must use it");
	ok(passes_for(NULL, "south"), "a region without a key needs none");
}

static void
test_expected_server(void)
{
	struct end e;

	tap_case("a client refuses a server that has the key of another peer");
	dial(&e, &bookie, "reader", "west");
	(void)ask_bookie(&e, (struct bk_request){.op = BK_OP_BOOKIE_INFO});
	ok(e.is_refused, "it refuses the bookie");
	end_close(&e);
	dial(&e, &hub, "publisher", "west");
	(void)ask_hub(&e, (struct bk_hub_request){.type = BK_HUB_REQ_OWNERS});
	ok(e.is_refused, "it refuses the hub");
	end_close(&e);
}

/* Accept the hub's next connection to west, and return whether it sends a request. */
static bool
is_asked(int listener, const char *owner)
{
	struct end e;
	bool has_request;

	end_open(&e, accept(listener, NULL, NULL), owner,
	    (struct bk_security){.envelope = &bk_hub_envelope,
		.name = "hub",
		.accepts = true});
	exchange(&e);
	has_request = bk_buf_len(&e.frame) > 0;
	end_close(&e);
	return (has_request);
}

/* Start a hub whose region west is this process. Return the socket of that region. */
static int
start_hub(void)
{
	struct sockaddr_in at = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(at);
	char west[64];
	const char *const options[] = {"--shards", "1", "--region", "east",
	    "--peer", west, NULL};

	must(listener);
	must(bind(listener, (struct sockaddr *)&at, len));
	must(listen(listener, 8));
	must(getsockname(listener, (struct sockaddr *)&at, &len));
	(void)snprintf(west, sizeof(west), "west=tcp://127.0.0.1:%d",
	    ntohs(at.sin_port));
	bookie_process_init(&hub, dir, "hub");
	hub_process_start(&hub, options);
	return (listener);
}

int
main(void)
{
	int west;

	test_dir_make(dir, sizeof(dir));
	if ((loop = bk_loop_new()) == NULL)
		err(1, "loop");
	write_files();
	bookie_process_init(&bookie, dir, "b1");
	bookie_process_start(&bookie);
	west = start_hub();
	tap_case("a hub refuses a region that has the key of another region");
	ok(!is_asked(west, "north"), "it sends no request to north's key");
	ok(is_asked(west, "west"), "it sends one to west's key");
	tap_case("a hub grants each key the rights of its own line");
	for (const struct peer *p = peers; p < PEERS_END; p++)
		try_hub(p);
	tap_case("a bookie grants each key the rights of its own line");
	for (const struct peer *p = peers; p < PEERS_END; p++)
		try_bookie(p);
	test_regions();
	test_expected_server();
	bookie_process_stop(&hub, SIGKILL);
	bookie_process_stop(&bookie, SIGKILL);
	(void)close(west);
	bk_loop_free(loop);
	test_dir_remove(dir);
	return (tap_done());
}
