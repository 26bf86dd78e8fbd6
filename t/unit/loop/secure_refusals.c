/*
 * secure_refusals.c - tests which pairs of settings give a connection, whether that is
 * encrypted, and which reloads end it.
 */
#include "loop/conn/secure.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <sodium.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define PATH_SIZE 240

enum { CLIENT, SERVER };
enum outcome { REFUSED, PLAIN, ENCRYPTED };

struct settings {
	/* In the peers file, "%" is the key of the other side, and "&" the own key. */
	const char *peers;
	bool has_key, strict, tls, tls_only, other_ca;
};

#define KEYED(text) \
	{ \
		.peers = (text), .has_key = true \
	}
#define TLS(text) \
	{ \
		.peers = (text), .tls = true \
	}

static struct side {
	struct bk_identity id;
	char key_file[PATH_SIZE];
	struct bk_security how;
	struct bk_secure *secure;
	struct bk_inq in;
	struct bk_outq out;
	int fd;
	bool has_frame, has_refused;
} sides[2];

static char dir[200], certificates[2][PATH_SIZE], tls_key[PATH_SIZE];
/* The number of the write of this side that is modified in transit, or 0. */
static unsigned damaged_write[2];

static struct bk_trust *
load(int i, const struct settings *s)
{
	char path[PATH_SIZE], why[BK_TRUST_WHY], key[BK_PUBLIC_KEY_TEXT];
	struct bk_tls_config tls = {.ca = certificates[s->other_ca]};
	struct bk_trust *trust;
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/peers", dir);
	if ((f = fopen(path, "w")) == NULL)
		err(1, "%s", path);
	for (const char *p = s->peers; p != NULL && *p != '\0'; p++) {
		bk_public_key_print(sides[*p == '&' ? i : !i].id.public, key);
		(void)(*p == '%' || *p == '&' ? fputs(key, f) : fputc(*p, f));
	}
	(void)fclose(f);
	if (i == SERVER)
		tls = (struct bk_tls_config){certificates[0], tls_key,
		    .only = s->tls_only};
	trust = bk_trust_open(s->has_key ? sides[i].key_file : NULL,
	    s->peers != NULL ? path : NULL, why);
	if (trust == NULL ||
	    (s->tls && bk_trust_use_tls(trust, &tls, why) != 0))
		errx(1, "%s", why);
	return (trust);
}

static bool
on_frame(void *side, uint8_t *payload, size_t len)
{
	((struct side *)side)->has_frame |=
	    bk_bytes_equal((struct bk_bytes){payload, len},
		bk_text_bytes("ping"));
	return (true);
}

static void
damage_input(struct side *to, struct side *from)
{
	uint8_t bytes[4096];
	ssize_t n = read(to->fd, bytes, sizeof(bytes));

	if (n <= 0)
		errx(1, "nothing was sent");
	bytes[n - 1] ^= 1;
	if (write(from->fd, bytes, (size_t)n) != n)
		err(1, "write");
}

static void
take_turn(int i)
{
	struct side *s = &sides[i];
	ssize_t n = 0;

	if (s->secure == NULL) {
		(void)bk_inq_read(&s->in, s->fd, on_frame, s);
		if (bk_outq_len(&s->out) > 0)
			(void)bk_outq_write(&s->out, s->fd, SIZE_MAX);
		return;
	}
	if (!s->has_refused)
		s->has_refused = bk_secure_read(s->secure, &s->in, s->fd,
				     on_frame, s) == BK_INQ_REFUSED;
	if (bk_secure_unsent(s->secure) > 0 ||
	    (bk_secure_can_send(s->secure) && bk_outq_len(&s->out) > 0))
		n = bk_secure_write(s->secure, &s->out, s->fd, SIZE_MAX);
	if (n > 0 && damaged_write[i] > 0 && --damaged_write[i] == 0)
		damage_input(&sides[!i], s);
	if (bk_secure_is_plain(s->secure)) {
		bk_secure_free(s->secure);
		s->secure = NULL;
	}
}

static void
open_sides(const struct settings settings[2])
{
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == -1)
		err(1, "socketpair");
	for (int i = 0; i < 2; i++) {
		struct side *s = &sides[i];

		s->fd = fds[i];
		s->has_frame = s->has_refused = false;
		s->how = (struct bk_security){load(i, &settings[i]),
		    &bk_bookie_envelope, "127.0.0.1:1", "127.0.0.1",
		    i == SERVER, settings[i].strict};
		s->out = (struct bk_outq){0};
		bk_inq_init(&s->in, 1000);
		if (bk_secure_new(&s->how, &s->secure) == -1)
			err(1, "bk_secure_new");
	}
}

static void
close_sides(void)
{
	for (struct side *s = sides; s < sides + 2; s++) {
		bk_secure_free(s->secure);
		bk_trust_close(s->how.trust);
		bk_inq_fini(&s->in);
		bk_outq_fini(&s->out);
		(void)close(s->fd);
	}
}

/* Let the client send one frame, and return how that reaches the server. */
static enum outcome
send_frame(void)
{
	(void)bk_buf_put(&sides[CLIENT].out.copied, "\0\0\0\4ping", 8);
	for (int turn = 0; turn < 16; turn++)
		take_turn(turn % 2);
	if (!sides[SERVER].has_frame)
		return (REFUSED);
	return (sides[SERVER].secure != NULL ? ENCRYPTED : PLAIN);
}

static void
test_connections(void)
{
	static const struct {
		struct settings sides[2];
		enum outcome outcome;
	} cases[] = {
	    {{{0}, {0}}, PLAIN},
	    {{{.peers = "* plain"}, KEYED("* plain")}, PLAIN},
	    {{{0}, KEYED(NULL)}, PLAIN},
	    {{{0}, TLS(NULL)}, PLAIN},
	    {{{.strict = true}, {0}}, REFUSED},
	    {{{.peers = ""}, {0}}, REFUSED},
	    {{{0}, {.peers = "10.0.0.1 plain"}}, REFUSED},
	    {{{0}, {.has_key = true, .strict = true}}, REFUSED},
	    {{{0}, {.tls = true, .tls_only = true}}, REFUSED},
	    {{KEYED("* %"), KEYED("web %")}, ENCRYPTED},
	    {{KEYED("* %"), KEYED("web &\n* plain")}, REFUSED},
	    {{KEYED("* &"), KEYED("web %")}, REFUSED},
	    {{KEYED("other:1 %"), KEYED("web %")}, REFUSED},
	    {{KEYED("* %"), {0}}, REFUSED},
	    {{TLS(NULL), TLS(NULL)}, ENCRYPTED},
	};

	tap_case("data passes only between peers that trust each other");
	for (size_t i = 0; i < COUNT(cases); i++) {
		open_sides(cases[i].sides);
		is_int(send_frame(), cases[i].outcome, "case %zu", i);
		close_sides();
	}
}

static void
test_damage(void)
{
	static const struct settings keyed[] = {KEYED("* %"), KEYED("web %")};
	static const struct {
		int writer;
		unsigned write;
		const char *why;
	} cases[] = {{SERVER, 1, "invalid"}, {CLIENT, 2, "invalid"},
	    {SERVER, 2, "invalid"}, {CLIENT, 3, "modified"}};

	tap_case("a modified message ends the connection with an explanation");
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct side *reader = &sides[!cases[i].writer];

		open_sides(keyed);
		damaged_write[cases[i].writer] = cases[i].write;
		(void)send_frame();
		ok(reader->has_refused && !reader->has_frame &&
			strstr(bk_secure_why(reader->secure), cases[i].why),
		    "case %zu: %s", i, bk_secure_why(reader->secure));
		close_sides();
	}
}

static const char *
why_revoked(int i)
{
	return (bk_secure_why_revoked(&sides[i].how, sides[i].secure));
}

static void
test_reloads(void)
{
	static const struct {
		struct settings sides[2];
		int side;
		struct settings reloaded;
		const char *
		    why; /* A part of the explanation, if the connection ends. */
	} cases[] = {
	    {{{0}, {0}}, CLIENT, {.peers = "* plain"}, NULL},
	    {{{0}, {0}}, CLIENT, KEYED("* plain\n* %"), "encrypted"},
	    {{{0}, {0}}, SERVER, {.peers = "* plain"}, NULL},
	    {{{0}, {0}}, SERVER, {.peers = ""}, "removed"},
	    {{{0}, {0}}, SERVER, {.tls = true, .tls_only = true}, "TLS"},
	    {{KEYED("* %"), KEYED("web %")}, CLIENT, KEYED("*:1 %"), NULL},
	    {{KEYED("* %"), KEYED("web %")}, CLIENT, KEYED("db:1 %"),
		"removed"},
	    {{KEYED("* %"), KEYED("web %")}, SERVER, KEYED("db %"), NULL},
	    {{KEYED("* %"), KEYED("web %")}, SERVER, KEYED("* plain"),
		"removed"},
	    {{TLS(NULL), TLS(NULL)}, CLIENT, TLS(NULL), NULL},
	    {{TLS(NULL), TLS(NULL)}, CLIENT, {.tls = true, .other_ca = true},
		"TLS"},
	    {{TLS(NULL), TLS("* plain")}, SERVER, TLS("127.* plain"), NULL},
	    {{TLS(NULL), TLS("* plain")}, SERVER, TLS("10.* plain"), "removed"},
	};

	tap_case("a reload ends the connections that it no longer allows");
	for (size_t i = 0; i < COUNT(cases); i++) {
		int side = cases[i].side;
		const char *why;

		open_sides(cases[i].sides);
		ok(why_revoked(side) == NULL, "a handshake checks itself");
		ok(send_frame() != REFUSED, "case %zu connects", i);
		bk_trust_replace(sides[side].how.trust,
		    load(side, &cases[i].reloaded));
		why = why_revoked(side);
		ok(why == cases[i].why ||
			(why != NULL && cases[i].why != NULL &&
			    strstr(why, cases[i].why) != NULL),
		    "case %zu: %s", i, why != NULL ? why : "it lasts");
		close_sides();
	}
}

/* A source of admitted keys, which has the client's key unless that is revoked. */
static struct bk_peer_line admitted;
static bool is_revoked;

static const struct bk_peer_line *
find_admitted(void *, const uint8_t *)
{
	return (is_revoked ? NULL : &admitted);
}

static enum bk_absence
why_absent(void *, const uint8_t *)
{
	return (BK_KEY_REVOKED);
}

static void
on_connected(void *, const uint8_t *)
{
}

static void
test_admitted(void)
{
	static const struct bk_key_source source = {find_admitted, why_absent,
	    on_connected, NULL};

	tap_case("a connection ends if its admitted key or its rights change");
	open_sides((struct settings[]){KEYED("* %"), KEYED("")});
	bk_trust_set_source(sides[SERVER].how.trust, &source);
	is_int(send_frame(), ENCRYPTED, "the key is accepted");
	ok(why_revoked(SERVER) == NULL, "the connection lasts");
	admitted.since = bk_trust_epoch(sides[SERVER].how.trust) + 1;
	ok(why_revoked(SERVER) != NULL, "until the rights change");
	is_revoked = true;
	ok(why_revoked(SERVER) != NULL &&
		strstr(why_revoked(SERVER), "revoked"),
	    "or the key is revoked");
	close_sides();
}

static void
make_certificate(char path[PATH_SIZE], const char *name)
{
	const char *argv[] = {"openssl", "req", "-x509", "-newkey", "ed25519",
	    "-nodes", "-batch", "-subj", "/CN=server", "-addext",
	    "subjectAltName=IP:127.0.0.1", "-keyout", tls_key, "-out", path,
	    NULL};
	int status;
	pid_t pid;

	(void)snprintf(path, PATH_SIZE, "%s/%s.pem", dir, name);
	(void)snprintf(tls_key, PATH_SIZE, "%s/%s.key", dir, name);
	if (posix_spawnp(&pid, *argv, NULL, NULL, (char **)argv, environ) !=
		0 ||
	    waitpid(pid, &status, 0) == -1 || status != 0)
		errx(1, "cannot create %s", path);
}

int
main(void)
{
	test_dir_make(dir, sizeof(dir));
	for (int i = 0; i < 2; i++) {
		(void)snprintf(sides[i].key_file, PATH_SIZE, "%s/%d", dir, i);
		if (sodium_init() == -1 ||
		    bk_identity_create(sides[i].key_file, &sides[i].id) !=
			BK_OK)
			err(1, "%s", sides[i].key_file);
	}
	make_certificate(certificates[1], "other");
	make_certificate(certificates[0], "server");
	test_connections();
	test_damage();
	test_reloads();
	test_admitted();
	test_dir_remove(dir);
	return (tap_done());
}
