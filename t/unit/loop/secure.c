/*
 * secure.c - tests authenticated TCP connections with various peers files,
 * which list the trusted peers and their keys.
 */
#include "loop/conn/secure.h"
#include "loop/conn/conn.h"
#include "t/lib/tap.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIMIT (20 * BK_SECOND)
#define BIG ((size_t)900000)
#define PLAIN_TEXT "nobody else reads this"

static struct bk_loop *loop;
static char dir[] = "/tmp/secure.XXXXXX";

/* One end of a connection. */
struct end {
	const char *key; /* The name of the key file, or NULL. */
	struct bk_trust *trust;
	struct bk_security how;
	struct bk_conn *conn;
	struct bk_buf got;
	unsigned frames;
	bool echo, over, drained;
	enum bk_conn_end why;
	char what[600];
};

static void
put_frame(struct end *e, const void *data, size_t len)
{
	(void)bk_buf_put_u32(bk_conn_out(e->conn), (uint32_t)len);
	(void)bk_buf_put(bk_conn_out(e->conn), data, len);
	bk_conn_flush(e->conn);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct end *e = arg;

	e->frames++;
	(void)bk_buf_put(&e->got, payload, len);
	if (e->echo)
		put_frame(e, payload, len);
	return (true);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct end *e = arg;

	e->over = true;
	e->why = why;
	(void)snprintf(e->what, sizeof(e->what), "%s", what);
}

static void
on_drained(void *arg)
{
	((struct end *)arg)->drained = true;
}

static const struct bk_conn_config config = {.max_frame = 1 << 20,
    .out_high = 1 << 20};
static const struct bk_conn_events events = {.frame = on_frame,
    .drained = on_drained,
    .end = on_end};

/* Key files and peers files. */

static const char *
path(const char *name)
{
	static char text[2][64];
	static unsigned turn;

	turn = !turn;
	(void)snprintf(text[turn], sizeof(text[turn]), "%s/%s", dir, name);
	return (text[turn]);
}

/* Write a peers file with one line for name. key is "plain", or the name of the
 * key file whose public key the line lists. */
static void
write_peers(const char *file, const char *name, const char *key)
{
	struct bk_identity id;
	char text[BK_PUBLIC_KEY_TEXT] = "plain";
	FILE *f = fopen(path(file), "w");

	if (f == NULL)
		abort();
	if (strcmp(key, "plain") != 0) {
		if (bk_identity_read(path(key), &id) != BK_OK)
			abort();
		bk_public_key_print(id.public, text);
	}
	(void)fprintf(f, "# who may\n%s\t%s\n", name, text);
	(void)fclose(f);
}

static void
end_init(struct end *e, const char *key, const char *peers, bool accepts)
{
	char why[BK_TRUST_WHY];

	memset(e, 0, sizeof(*e));
	e->key = key;
	e->trust = bk_trust_open(key != NULL ? path(key) : NULL,
	    peers != NULL ? path(peers) : NULL, why);
	if (e->trust == NULL)
		abort();
	e->how = (struct bk_security){.trust = e->trust,
	    .envelope = &bk_hub_envelope,
	    .name = accepts ? "127.0.0.1:9" : "east",
	    .accepts = accepts};
}

static void
end_fini(struct end *e)
{
	bk_conn_free(e->conn);
	bk_trust_close(e->trust);
	bk_buf_fini(&e->got);
}

/* Create a connected pair of TCP sockets on the loopback interface. */
static void
tcp_pair(int fds[2])
{
	struct sockaddr_in in = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(in);
	int listener = socket(AF_INET, SOCK_STREAM, 0);

	fds[0] = socket(AF_INET, SOCK_STREAM, 0);
	if (bind(listener, (struct sockaddr *)&in, len) == -1 ||
	    listen(listener, 1) == -1 ||
	    getsockname(listener, (struct sockaddr *)&in, &len) == -1 ||
	    connect(fds[0], (struct sockaddr *)&in, len) == -1 ||
	    (fds[1] = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) == -1)
		abort();
	(void)fcntl(fds[0], F_SETFL, O_NONBLOCK);
	(void)close(listener);
}

static void
join(struct end *caller, struct end *called)
{
	int fds[2];

	tcp_pair(fds);
	caller->conn = bk_conn_new(loop, fds[0], &config, &events, caller);
	called->conn = bk_conn_new(loop, fds[1], &config, &events, called);
	bk_conn_secure(caller->conn, &caller->how);
	bk_conn_secure(called->conn, &called->how);
}

/* The tests. */

static void
test_trusted_peers(void)
{
	static uint8_t big[BIG];
	struct end a, b;
	int64_t limit = bk_clock_now() + LIMIT;

	tap_case("peers that trust each other exchange frames");
	end_init(&a, "a", "knows-b", false);
	end_init(&b, "b", "knows-a", true);
	b.echo = true;
	join(&a, &b);
	randombytes_buf(big, sizeof(big));
	put_frame(&a, PLAIN_TEXT, strlen(PLAIN_TEXT));
	put_frame(&a, big, sizeof(big));
	put_frame(&a, PLAIN_TEXT, strlen(PLAIN_TEXT));
	while (a.frames < 3 && !a.over && !b.over && bk_clock_now() < limit)
		(void)bk_loop_run_until(loop, &a.over,
		    bk_clock_now() + 10 * BK_MS);
	is_int(a.frames, 3, "three frames are echoed");
	ok(bk_buf_len(&a.got) == 2 * strlen(PLAIN_TEXT) + BIG &&
		memcmp(bk_buf_head(&a.got) + strlen(PLAIN_TEXT), big, BIG) == 0,
	    "a frame that spans many batches arrives unchanged");
	is_int(bk_conn_progress(a.conn).record_max, 65536,
	    "the connection reports the size of its records");
	ok(memcmp(bk_conn_peer_key(a.conn), bk_trust_self(b.trust)->public,
	       BK_PUBLIC_KEY) == 0 &&
		memcmp(bk_conn_peer_key(b.conn), bk_trust_self(a.trust)->public,
		    BK_PUBLIC_KEY) == 0,
	    "each side has the other's public key");
	end_fini(&a);
	end_fini(&b);
}

/* Bytes that are encrypted but not yet sent count as queued output. A caller
 * that stops writing because of them must later get the drained callback. */
static void
test_drained(void)
{
	static uint8_t bytes[1 << 20];
	struct end a, b;
	int64_t limit = bk_clock_now() + LIMIT;
	size_t out;

	tap_case("the drained callback works on an encrypted connection");
	end_init(&a, "a", "knows-b", false);
	end_init(&b, "b", "knows-a", true);
	join(&a, &b);
	put_frame(&b, PLAIN_TEXT, strlen(PLAIN_TEXT));
	while (a.frames < 1 && !a.over && bk_clock_now() < limit)
		(void)bk_loop_run_until(loop, &a.over, bk_clock_now() + BK_MS);
	bk_conn_pause(a.conn, true);
	while (bk_conn_queued(b.conn) == 0 && bk_clock_now() < limit) {
		put_frame(&b, bytes, 200000);
		(void)bk_loop_run_until(loop, &a.over, bk_clock_now() + BK_MS);
	}
	out = bk_buf_len(bk_conn_out(b.conn));
	put_frame(&b, bytes, config.out_high - out - 4);
	ok(bk_conn_queued(b.conn) > config.out_high,
	    "the queue exceeds out_high while the peer is paused");
	bk_conn_pause(a.conn, false);
	while (!b.drained && bk_conn_queued(b.conn) > 0 && !b.over &&
	    bk_clock_now() < limit)
		(void)bk_loop_run_until(loop, &b.drained,
		    bk_clock_now() + 10 * BK_MS);
	ok(b.drained, "drained is called after the peer resumes");
	end_fini(&a);
	end_fini(&b);
}

static void
test_key_files(void)
{
	struct bk_identity id;

	tap_case("key files are never overwritten and must be private");
	is_int(bk_identity_create(path("a"), &id), BK_OK,
	    "a key file is created");
	is_int(bk_identity_create(path("a"), &id), BK_EEXIST,
	    "an existing key file is not overwritten");
	(void)bk_identity_create(path("b"), &id);
	(void)chmod(path("b"), 0640);
	is_int(bk_identity_read(path("b"), &id), BK_EACCESS,
	    "a key file that other users can read is rejected");
	if (getuid() == 0) {
		(void)chown(path("b"), 12345, 0);
		is_int(bk_identity_read(path("b"), &id), BK_OK,
		    "the mode of another user's key file is not checked");
		(void)chown(path("b"), 0, 0);
	}
	(void)chmod(path("b"), 0600);
}

/* Write a peers file with one entry, which allows unencrypted connections from
 * the peer named `line`. Return whether that entry matches the client address
 * `address`. */
static bool
line_matches(const char *line, const char *address)
{
	struct bk_trust *t;
	char why[BK_TRUST_WHY];
	bool is;

	write_peers("names", line, "plain");
	t = bk_trust_open(NULL, path("names"), why);
	if (t == NULL)
		abort();
	is = bk_trust_find(t, address, NULL) != NULL;
	bk_trust_close(t);
	return (is);
}

static void
test_peers_file(void)
{
	struct end e;
	char why[BK_TRUST_WHY];
	FILE *f;

	tap_case("lines of the peers file match addresses exactly");
	ok(line_matches("10.0.7.3", "10.0.7.3:51234") &&
		line_matches("fd00::7", "[fd00::7]:51234") &&
		line_matches("fd00::*", "[fd00::7]:51234"),
	    "a client matches by its address, with any port");
	ok(!line_matches("10.0.7.3", "10.0.7.30:1") &&
		!line_matches("fd00::7", "[fd00::71]:1"),
	    "a prefix of the address does not match");
	write_peers("names", "[::1]:3181", "b");
	end_init(&e, "a", "names", false);
	is_int(bk_trust_transport(e.trust, "[::1]:3181"),
	    BK_TRANSPORT_ENCRYPTED,
	    "a bracketed IPv6 address matches literally");
	end_fini(&e);

	tap_case("an invalid peers file is rejected");
	if ((f = fopen(path("names"), "w")) == NULL)
		abort();
	(void)fprintf(f, "x %064d\n", 0);
	(void)fclose(f);
	ok(bk_trust_open(path("a"), path("names"), why) == NULL &&
		strstr(why,
		    "names:1: expected NAME followed by a public key") != NULL,
	    "an overlong key is rejected: %s", why);
	if ((f = fopen(path("names"), "w")) == NULL)
		abort();
	(void)fprintf(f, "x plain%c publish=news\n", 0);
	(void)fclose(f);
	ok(bk_trust_open(path("a"), path("names"), why) == NULL &&
		strstr(why, "names:1: not text") != NULL,
	    "a NUL byte cannot cut off the rights of a line: %s", why);
}

/* Check that the connection is rejected, and that the client's error message
 * contains the text `why`. */
static void
check_rejected(const char *key, const char *peers, const char *other_key,
    const char *other_peers, const char *why, const char *claim)
{
	struct end a, b;

	tap_case("%s", claim);
	end_init(&a, key, peers, false);
	end_init(&b, other_key, other_peers, true);
	join(&a, &b);
	put_frame(&a, PLAIN_TEXT, strlen(PLAIN_TEXT));
	(void)bk_loop_run_until(loop, &a.over, bk_clock_now() + LIMIT);
	ok(a.over && a.why == BK_CONN_REFUSED && b.frames == 0 &&
		strstr(a.what, why) != NULL,
	    "the reason is: %s", a.what);
	end_fini(&a);
	end_fini(&b);
}

static void
test_untrusted_peers(void)
{
	check_rejected("a", "knows-b", "b", "knows-b",
	    "rejected this program's key",
	    "a server rejects a client with an unknown key");
	check_rejected("a", "knows-b", "a", "knows-a", "may be impersonating",
	    "a client rejects a server with the wrong key");
	check_rejected("a", "knows-none", "b", "knows-a",
	    "to trust it, add this line to ",
	    "a client rejects an unlisted server and shows the line to "
	    "add");
}

/* Make the end `reads` reload its peers file. Return whether the connection
 * still delivers frames from `a` to `b`. */
static bool
survives_reload(struct end *a, struct end *b, struct end *reads)
{
	char why[BK_TRUST_WHY];
	unsigned frames = b->frames;
	struct bk_trust *fresh =
	    bk_trust_open(reads->key != NULL ? path(reads->key) : NULL,
		bk_trust_file(reads->trust), why);

	if (fresh == NULL)
		abort();
	bk_trust_replace(reads->trust, fresh);
	put_frame(a, PLAIN_TEXT, strlen(PLAIN_TEXT));
	while (b->frames == frames && !b->over)
		(void)bk_loop_run_until(loop, &b->over,
		    bk_clock_now() + 10 * BK_MS);
	return (!b->over);
}

static void
test_removed_peer(bool called, const char *name, const char *key,
    const char *claim)
{
	struct end a, b, *reads;
	const char *plain = strcmp(key, "plain") == 0 ? "plain-any" : NULL;
	bool lasts;

	tap_case("%s", claim);
	write_peers("changes", name, key);
	end_init(&a, "a", called ? (plain ? plain : "knows-b") : "changes",
	    false);
	end_init(&b, "b", called ? "changes" : (plain ? plain : "knows-a"),
	    true);
	join(&a, &b);
	reads = called ? &b : &a;
	(void)survives_reload(&a, &b, reads);
	write_peers("changes", "*", key);
	lasts = survives_reload(&a, &b, reads);
	write_peers("changes", "elsewhere", strcmp(key, "a") == 0 ? "b" : "a");
	ok(lasts && !survives_reload(&a, &b, reads) &&
		(!called || b.why == BK_CONN_REFUSED),
	    "the connection lasts only while the peer is listed");
	end_fini(&a);
	end_fini(&b);
}

/* A client sends a request of `len` bytes without encryption. `may` says
 * whether the server's peers file, `peers`, allows that. */
static void
test_unencrypted_client(const char *peers, size_t len, bool may)
{
	static const uint8_t request[BIG];
	struct end a, b;

	tap_case("an unencrypted request of %zu bytes is %s", len,
	    may ? "served if the peers file allows it" : "otherwise rejected");
	end_init(&a, NULL, "plain-east", false);
	end_init(&b, "b", peers, true);
	join(&a, &b);
	put_frame(&a, request, len);
	while (b.frames == 0 && !b.over)
		(void)bk_loop_run_until(loop, &b.over,
		    bk_clock_now() + 10 * BK_MS);
	if (may)
		ok(b.frames == 1 && bk_conn_peer_key(b.conn) == NULL,
		    "the frame is delivered without a peer key");
	else
		ok(b.frames == 0 && b.why == BK_CONN_REFUSED &&
			strstr(b.what, "does not use encryption") != NULL,
		    "the connection is rejected: %s", b.what);
	end_fini(&a);
	end_fini(&b);
}

/* A forged response that declines the handshake must not make the client send
 * plaintext. */
static void
test_downgrade(void)
{
	static const char response[] = {0, 0, 0, 6, 8, 1, 16, (char)0x91, 3,
	    24};
	struct end a;
	char got[4096];
	int fds[2];
	ssize_t n, all = 0;

	tap_case("a client never falls back to sending unencrypted data");
	end_init(&a, "a", "knows-b", false);
	tcp_pair(fds);
	a.conn = bk_conn_new(loop, fds[0], &config, &events, &a);
	bk_conn_secure(a.conn, &a.how);
	put_frame(&a, PLAIN_TEXT, strlen(PLAIN_TEXT));
	(void)write(fds[1], response, sizeof(response));
	(void)bk_loop_run_until(loop, &a.over, bk_clock_now() + LIMIT);
	while ((n = read(fds[1], got + all, sizeof(got) - (size_t)all)) > 0)
		all += n;
	ok(a.over && a.why == BK_CONN_REFUSED && all > 0 &&
		memmem(got, (size_t)all, PLAIN_TEXT, strlen(PLAIN_TEXT)) ==
		    NULL,
	    "the connection is rejected before any plaintext is sent: %s",
	    a.what);
	(void)close(fds[1]);
	end_fini(&a);
}

int
main(void)
{
	if (sodium_init() == -1 || mkdtemp(dir) == NULL ||
	    (loop = bk_loop_new()) == NULL)
		return (1);
	test_key_files();
	write_peers("knows-a", "west", "a");
	write_peers("knows-b", "ea*", "b");
	write_peers("knows-none", "north", "b");
	write_peers("plain-east", "east", "plain");
	write_peers("plain-here", "127.0.0.*", "plain");
	write_peers("plain-any", "*", "plain");
	test_peers_file();
	test_trusted_peers();
	test_drained();
	test_untrusted_peers();
	test_unencrypted_client("plain-here", 100, true);
	test_unencrypted_client("plain-here", BIG, true);
	test_unencrypted_client("knows-a", 100, false);
	test_unencrypted_client("knows-a", BIG, false);
	test_downgrade();
	test_removed_peer(true, "west", "a",
	    "a server disconnects a client whose key is removed");
	test_removed_peer(false, "east", "b",
	    "a client disconnects from a server whose key is removed");
	test_removed_peer(true, "127.0.0.1", "plain",
	    "a server disconnects a client whose plain line is removed");
	test_removed_peer(false, "east", "plain",
	    "a client disconnects from a server whose plain line is "
	    "removed");
	bk_loop_free(loop);
	for (const char *const *f = (const char *const[]){"a", "b", "knows-a",
		 "knows-b", "knows-none", "plain-east", "plain-here",
		 "plain-any", "changes", "names", NULL};
	     *f != NULL; f++)
		(void)unlink(path(*f));
	(void)rmdir(dir);
	return (tap_done());
}
