/* peers_file.c - tests which peers files are accepted, and which line applies to a peer. */
#include "crypto/trust.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <sodium.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static char dir[200], key_file[220], peers_file[220], why[BK_TRUST_WHY];
static struct bk_identity self, other;

/* In the text, a "%" stands for the public key of `other`. */
static struct bk_trust *
load(const char *key, const char *text)
{
	char public[BK_PUBLIC_KEY_TEXT];
	FILE *f = fopen(peers_file, "w");

	if (f == NULL)
		err(1, "%s", peers_file);
	bk_public_key_print(other.public, public);
	for (; *text != '\0'; text++)
		(void)(*text == '%' ? fputs(public, f) : fputc(*text, f));
	(void)fclose(f);
	return (bk_trust_open(key, peers_file, why));
}

static unsigned
number_of(const struct bk_peer_line *line)
{
	return (line != NULL ? line->number : 0);
}

static void
test_invalid_files(void)
{
	static const char *const texts[] = {"web", "\"\" plain", "\"web plain",
	    "web key", "web plain nonsense", "web \"plain"};

	tap_case("an invalid or missing file gives no trust at all");
	for (size_t i = 0; i < COUNT(texts); i++)
		ok(load(key_file, texts[i]) == NULL, "%s", texts[i]);
	ok(load(NULL, "web %") == NULL, "a listed key without an own one");
	ok(load(dir, "web plain") == NULL, "an invalid key file");
	ok(bk_trust_open(NULL, dir, why) == NULL, "an unreadable peers file");
}

static void
test_own_key(void)
{
	struct bk_trust *t = load(NULL, "web plain");

	tap_case("a reload takes the key of a key file");
	ok(!bk_trust_has_key(t), "there is none at first");
	bk_trust_replace(t, load(key_file, "web plain"));
	ok(bk_trust_has_key(t), "then there is");
	is_mem(bk_trust_self(t)->public, BK_PUBLIC_KEY, self.public,
	    BK_PUBLIC_KEY, "it is that of the file");

	tap_case("invalid TLS settings are refused");
	is_int(bk_trust_use_tls(t, &(struct bk_tls_config){0}, why), 0,
	    "no settings are valid");
	is_int(bk_trust_use_tls(t, &(struct bk_tls_config){.ca = key_file},
		   why),
	    -1, "a file without certificates is not");
	bk_trust_close(t);
}

static bool
on_opened(void *is_wanted, const char *, const struct bk_peer_line *)
{
	return (*(bool *)is_wanted);
}

static void
test_keys(void)
{
	struct bk_trust *t = load(key_file, "* plain\nweb:1 %\ndb:1 tls\n");
	const uint8_t zeros[BK_PUBLIC_KEY] = {0};
	bool is_wanted = true;
	struct bk_client_observer observer = {on_opened, NULL, &is_wanted};

	tap_case("a key is trusted only by its own line, and for its name");
	is_int(number_of(bk_trust_find(t, "a:1", other.public)), 2, "the key");
	ok(bk_trust_find(t, "web:1", self.public) == NULL, "another key");
	ok(bk_trust_find(t, "web:1", zeros) == NULL, "a key of zeros");
	ok(bk_trust_expects(t, "web:1", other.public), "the server's key");
	ok(!bk_trust_expects(t, "web:1", self.public), "another key there");
	ok(!bk_trust_expects(t, "db:1", other.public), "another server");

	tap_case("an observer learns only of trusted keys");
	bk_trust_set_observer(t, &observer);
	ok(bk_trust_observe_open(t, "a:1", other.public), "a trusted key");
	ok(!bk_trust_observe_open(t, "a:1", self.public), "another key");
	is_wanted = false;
	ok(!bk_trust_observe_open(t, "a:1", other.public), "it may decline");
	bk_trust_close(t);
}

static void
test_hub_ledgers(void)
{
	static const struct {
		const char *line;
		bool is_barred;
	} cases[] = {{"web % own read subscribe=*", true},
	    {"client/users % read", true}, {"client/reader % read", true},
	    {"web % read", false}, {"client/users tls read", false},
	    {"web % own admin", false}, {"web % own relay", false},
	    {"web % own subscribe", false}};

	tap_case(
	    "an admitted or a user's key needs a right to read hubs' ledgers");
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct bk_trust *t = load(key_file, cases[i].line);

		is_int(bk_peer_is_barred_from_hubs(
			   bk_trust_lines(t, &(size_t){0})),
		    cases[i].is_barred, "%s", cases[i].line);
		bk_trust_close(t);
	}
}

#define LONG_PORT \
	"0000000000000000000000000000000000000000000000000000000000000000"

enum lookup { PLAIN, TLS, NEAR_MISS, TRANSPORT };

static const struct {
	enum lookup lookup;
	const char *file, *name;
	unsigned result; /* The number of a line, 0, or a transport. */
} lookups[] = {
    {PLAIN, "10.0.0.1 plain", "10.0.0.1:5", 1},
    {PLAIN, "10.0.0.1 plain", "10.0.0.11:5", 0},
    {PLAIN, "10.0.0.1 plain", "a local process", 0},
    {PLAIN, "10.0.0.1:5 plain", "10.0.0.1:6", 0},
    {PLAIN, "* tls\n* %", "10.0.0.1:5", 0},
    {PLAIN, "[::1]:* plain", "[::ffff:10.0.0.1]:5", 0},
    {PLAIN, "[::1]:* plain", "[::1]:5", 1},
    {PLAIN, "10.0.0.1 plain\n* plain", "10.0.0.1:5", 1},
    {PLAIN, "10.* plain\n10.0.0.1 plain", "10.0.0.1:5", 1},
    {PLAIN, "10.* plain\n::ffff:10.0.0.1 plain", "[::ffff:10.0.0.1]:5", 2},
    {PLAIN, "* plain\n::ffff:10.0.0.1 plain", "[::ffff:10.0.0.1]:5", 1},
    {PLAIN, "10.0.0.1 plain\n::ffff:10.* plain", "[::ffff:10.0.0.1]:5", 1},
    {PLAIN, "0::ffff:10.0.0.1 plain\n::ffff:10.0.0.1 plain",
	"[::ffff:10.0.0.1]:5", 1},
    {PLAIN, "10.0.0.1:5 plain", "10.0.0.1:5", 1},
    {PLAIN, "*f:10.0.0.1 plain", "[::ffff:10.0.0.1]:5", 1},
    {PLAIN, "10.* plain\n::ffff:10.0.0.1 plain\n0::ffff:10.0.0.1 plain",
	"[::ffff:10.0.0.1]:5", 2},
    {PLAIN, "10.* plain\n::ffff:10.0.0.1 plain\n::ffff:10.* plain",
	"[::ffff:10.0.0.1]:5", 2},
    {TRANSPORT, "[::1]:5 plain", "web", BK_TRANSPORT_UNLISTED},
    {TRANSPORT, "[ab]:5 plain", "ab:5", BK_TRANSPORT_UNLISTED},
    {TRANSPORT, "[::1]:5 plain", "[::1", BK_TRANSPORT_UNLISTED},
    {TRANSPORT, "[::1]:" LONG_PORT "1 plain", "[::1]:" LONG_PORT "2",
	BK_TRANSPORT_UNLISTED},
    {NEAR_MISS, "web:1 tls", "web:1", 1},
    {TLS, "* plain\nweb tls", "web", 2},
    {TLS, "web tls", "db", 0},
    {TLS, "* tls", "", 0},
    {TLS, "* tls", NULL, 0},
    {TRANSPORT, "web:1 plain", "web:1", BK_TRANSPORT_PLAIN},
    {TRANSPORT, "* plain\nweb:1 %", "web:1", BK_TRANSPORT_ENCRYPTED},
    {TRANSPORT, "* tls\ndb:1 plain", "web:1", BK_TRANSPORT_UNLISTED},
    {TRANSPORT, "::1:5 plain", "[::1]:5", BK_TRANSPORT_UNLISTED},
    {TRANSPORT, "[::1]:5 plain", "::1:5", BK_TRANSPORT_PLAIN},
    {TRANSPORT, "[::1]:5 plain", "::2:5", BK_TRANSPORT_UNLISTED},
    {NEAR_MISS, "web %", "web:1", 1},
    {NEAR_MISS, "web %", "web", 0},
    {NEAR_MISS, "web plain\nweb % read\ndb %\n* tls", "web:1", 0},
};

static unsigned
look_up(const struct bk_trust *t, enum lookup lookup, const char *name)
{
	switch (lookup) {
	case PLAIN:
		return (number_of(bk_trust_find(t, name, NULL)));
	case TLS:
		return (number_of(bk_trust_find_tls(t, name)));
	case NEAR_MISS:
		return (number_of(bk_trust_near_miss(t, name)));
	default:
		return (bk_trust_transport(t, name));
	}
}

static void
test_lookups(void)
{
	tap_case("a line applies only to the peers and the transport it names");
	for (size_t i = 0; i < COUNT(lookups); i++) {
		struct bk_trust *t = load(key_file, lookups[i].file);

		if (ok(t != NULL, "file %zu is valid", i))
			is_int(look_up(t, lookups[i].lookup, lookups[i].name),
			    lookups[i].result, "lookup %zu", i);
		bk_trust_close(t);
	}
}

int
main(void)
{
	test_dir_make(dir, sizeof(dir));
	(void)snprintf(key_file, sizeof(key_file), "%s/key", dir);
	(void)snprintf(peers_file, sizeof(peers_file), "%s/peers", dir);
	if (sodium_init() == -1 || bk_identity_create(key_file, &self) != BK_OK)
		err(1, "%s", key_file);
	bk_identity_from(&other, (uint8_t[32]){1});
	test_invalid_files();
	test_own_key();
	test_keys();
	test_hub_ledgers();
	test_lookups();
	test_dir_remove(dir);
	return (tap_done());
}
