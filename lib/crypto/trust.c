/* trust.c - reads the peers file and looks up peers in it. */
#include "crypto/trust.h"

#include "base/array.h"
#include "base/file/access_error.h"
#include "base/text/text.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX_BYTES (256 << 20)
#define HOST_MAX_BYTES 64 /* Size limit of a numeric host address. */

struct lines {
	struct bk_peer_line *all;
	size_t n;
	uint8_t checksum[16]; /* Checksum of the file, to detect changes. */
};

struct bk_trust {
	struct bk_identity self;
	/* True if `self` comes from a key file, false if it is temporary. */
	bool has_key;
	char *file;
	struct lines lines;
	struct bk_tls *tls;
	uint64_t generation, reloads;
	const struct bk_key_source *source;
	uint64_t source_changes;
	const struct bk_client_observer *observer;
	void (*refresh)(void);
	LIST_HEAD(, bk_trust_watch) watches;
};

static void __attribute__((format(printf, 2, 3)))
set_reason(char why[BK_TRUST_WHY], const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(why, BK_TRUST_WHY, fmt, ap);
	va_end(ap);
}

/* The functions below load the key file and the peers file. */

static void
lines_fini(struct lines *l)
{
	for (size_t i = 0; i < l->n; i++) {
		free(l->all[i].name);
		bk_rights_fini(&l->all[i].rights);
	}
	free(l->all);
	*l = (struct lines){.n = 0};
}

/* Parse the first two fields of a line of the peers file, and advance *rest
 * past them. The first is the peer's name. The second is a public key or the
 * word "plain" or "tls". Returns the name, or NULL if either field is missing
 * or invalid. */
static char *
parse_peer(char **rest, const char *separators, struct bk_peer_line *line)
{
	char found, *name = bk_text_word(rest, separators, &found), *last;
	const char *key = bk_text_word(rest, "", &found);

	if (name == NULL || *name == '\0' || key == NULL)
		return (NULL);
	/* Remove the colon in "NAME: KEY", but keep the final colons of an IPv6
	 * address such as "fd00::". */
	last = name + strlen(name) - 1;
	if (last > name && *last == ':' && last[-1] != ':')
		*last = '\0';
	if (bk_text_same_name(key, "plain"))
		line->kind = BK_PEER_PLAIN;
	else if (bk_text_same_name(key, "tls"))
		line->kind = BK_PEER_TLS;
	else if (bk_public_key_parse(key, line->key) == 0)
		line->kind = BK_PEER_KEY;
	else
		return (NULL);
	return (name);
}

/* Return whether a comment is a list of rights. "admin" or "monitor" alone more
 * likely describes the peer. */
static bool
lists_rights(char *comment)
{
	struct bk_rights rights;
	const char *ignored;
	bool is_list;

	comment = bk_text_trim(comment + strspn(comment, "#"));
	if (bk_text_same_name(comment, "admin") ||
	    bk_text_same_name(comment, "monitor") ||
	    bk_rights_parse(&rights, comment, &ignored) == -1)
		return (false);
	is_list = rights.n > 0;
	bk_rights_fini(&rights);
	return (is_list);
}

/* Parse line `number` of the peers file and append it to l, unless it is only a
 * comment. Returns 0, or -1 with errno. If errno is EINVAL, *missing describes
 * the expected syntax. */
static int
parse_line(struct lines *l, char *rest, unsigned number, const char **missing)
{
	struct bk_peer_line line = {.number = number};
	char *end = rest + strlen(rest), *sign, *copy, *at, *name;
	const char *separators;

	bk_text_uncomment(rest, BK_COMMENTS_ANYWHERE);
	sign = rest + strlen(rest); /* The "#", or the end of the line. */
	rest = bk_text_trim(rest);
	if (*rest == '\0')
		return (0);
	if (sign < end && sign == rest + strlen(rest))
		line.mistake = "'#' starts a comment even inside a word; quote "
			       "the pattern, or put a blank before the comment";
	if ((at = copy = strdup(rest)) == NULL)
		return (-1);
	/* Decide whether "=" separates the name from the key, as in "NAME=KEY",
	 * or is part of the name, as in "CN=web1 tls". Treat it as a separator
	 * only if a copy of the line parses that way. */
	separators = parse_peer(&at, "=", &line) != NULL ? "=" : "";
	free(copy);
	*missing = "expected NAME followed by a public key, 'plain' or 'tls'";
	if ((name = parse_peer(&rest, separators, &line)) == NULL) {
		errno = EINVAL;
		return (-1);
	}
	*missing =
	    "invalid right; expected add[=NAME], read[=NAME], "
	    "publish[=TOPIC], subscribe[=TOPIC], own, monitor, admin[=NAME] or relay";
	if (bk_rights_parse_for(&line.rights, name, rest, &line.mistake) == -1)
		return (-1);
	if (line.rights.n == 0 && sign < end)
		line.mistake = lists_rights(sign + 1) ?
		    "the rights are in a comment, so the peer has all rights; "
		    "remove the '#' or the comment" :
		    NULL;
	bk_host_from_pattern(&line.host, name);
	if (BK_ARRAY_GROW(l->all, l->n) == -1) {
		bk_rights_fini(&line.rights);
		return (-1);
	}
	line.name = strdup(name);
	l->all[l->n++] = line;
	return (line.name != NULL ? 0 : -1);
}

static int
read_lines(const char *path, struct lines *l, char why[BK_TRUST_WHY])
{
	struct bk_text t = {.comments = BK_COMMENTS_NONE};
	const char *missing = "";
	struct bk_buf file;
	char *line;

	if (bk_text_load(open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY),
		FILE_MAX_BYTES, &file) == -1) {
		set_reason(why, "%s: %s", path, bk_access_error(path, errno));
		return (-1);
	}
	t.input = bk_buf_content(&file);
	(void)crypto_generichash(l->checksum, sizeof(l->checksum), t.input.data,
	    t.input.len, NULL, 0);
	while ((line = bk_text_next(&t)) != NULL)
		if (parse_line(l, line, t.number, &missing) == -1)
			t.why = errno == EINVAL ? missing : strerror(errno);
	if (t.why != NULL)
		set_reason(why, "%s:%u: %s", path, t.number, t.why);
	bk_text_fini(&t);
	bk_text_unload(&file);
	return (t.why != NULL ? -1 : 0);
}

/* Read the peers file, if there is one. Fails if the file lists public keys but
 * this program has no key file. */
static int
read_peers(const struct bk_trust *t, struct lines *l, char why[BK_TRUST_WHY])
{
	if (t->file == NULL)
		return (0);
	if (read_lines(t->file, l, why) == -1)
		return (-1);
	for (size_t i = 0; i < l->n && !t->has_key; i++)
		if (l->all[i].kind == BK_PEER_KEY) {
			set_reason(why,
			    "%s: the peers file lists public keys, so "
			    "this program needs its own key; set "
			    "--key-file",
			    t->file);
			return (-1);
		}
	return (0);
}

static int
read_key(const char *path, struct bk_identity *self, char why[BK_TRUST_WHY])
{
	uint8_t seed[32];
	enum bk_status status;

	if (path == NULL) {
		randombytes_buf(seed, sizeof(seed));
		bk_identity_from(self, seed);
		sodium_memzero(seed, sizeof(seed));
		return (0);
	}
	status = bk_identity_read(path, self);
	if (status == BK_OK)
		return (0);
	if (status == BK_ESYS)
		set_reason(why, "%s: %s", path, bk_access_error(path, errno));
	else if (status == BK_EACCESS)
		set_reason(why,
		    "%s: the key file is accessible to other users; run "
		    "chmod 600 on it",
		    path);
	else
		set_reason(why,
		    "%s: not a valid key file; create one with "
		    "'bk-bookied --keygen'",
		    path);
	return (-1);
}

struct bk_trust *
bk_trust_open(const char *key_file, const char *peers_file,
    char why[BK_TRUST_WHY])
{
	struct bk_trust *t = NULL;

	if (sodium_init() != -1)
		t = calloc(1, sizeof(*t));
	if (t != NULL && peers_file != NULL)
		t->file = strdup(peers_file);
	if (t == NULL || (peers_file != NULL && t->file == NULL)) {
		set_reason(why, "%s", strerror(errno));
	} else {
		t->generation = 1;
		t->has_key = key_file != NULL;
		if (read_key(key_file, &t->self, why) == 0 &&
		    read_peers(t, &t->lines, why) == 0)
			return (t);
	}
	bk_trust_close(t);
	return (NULL);
}

int
bk_trust_use_tls(struct bk_trust *t, const struct bk_tls_config *config,
    char why[BK_TRUST_WHY])
{
	if (!bk_tls_is_configured(config))
		return (0);
	t->tls = bk_tls_open(config, why);
	return (t->tls != NULL ? 0 : -1);
}

static void
call_watches(struct bk_trust *t)
{
	struct bk_trust_watch *w;

	LIST_FOREACH(w, &t->watches, next)
		w->changed(w->arg);
}

void
bk_trust_replace(struct bk_trust *t, struct bk_trust *fresh)
{
	struct bk_trust old = *t;

	if (fresh->has_key)
		t->self = fresh->self;
	t->has_key = fresh->has_key;
	t->file = fresh->file;
	t->tls = fresh->tls;
	fresh->file = old.file;
	fresh->tls = old.tls;
	if (memcmp(fresh->lines.checksum, t->lines.checksum,
		sizeof(t->lines.checksum)) != 0) {
		t->lines = fresh->lines;
		fresh->lines = old.lines;
		t->generation++;
	}
	t->reloads++;
	bk_identity_fini(&old.self);
	bk_trust_close(fresh);
	call_watches(t);
}

void
bk_trust_set_source(struct bk_trust *t, const struct bk_key_source *source)
{
	t->source = source;
	t->source_changes++;
}

void
bk_trust_source_changed(struct bk_trust *t)
{
	t->source_changes++;
	call_watches(t);
}

void
bk_trust_close(struct bk_trust *t)
{
	if (t == NULL)
		return;
	lines_fini(&t->lines);
	bk_tls_close(t->tls);
	bk_identity_fini(&t->self);
	free(t->file);
	free(t);
}

/* The functions below look up peers in the loaded peers file. */

uint64_t
bk_trust_generation(const struct bk_trust *t)
{
	return (t != NULL ? t->generation : 0);
}

uint64_t
bk_trust_epoch(const struct bk_trust *t)
{
	return (t != NULL ? t->generation + t->source_changes : 0);
}

uint64_t
bk_trust_reloads(const struct bk_trust *t)
{
	return (t->reloads);
}

void
bk_trust_set_refresh(struct bk_trust *t, void (*refresh)(void))
{
	t->refresh = refresh;
}

void
bk_trust_refresh(struct bk_trust *t)
{
	if (t->refresh != NULL)
		t->refresh();
}

void
bk_trust_watch(struct bk_trust *t, struct bk_trust_watch *w,
    void (*changed)(void *arg), void *arg)
{
	w->changed = changed;
	w->arg = arg;
	LIST_INSERT_HEAD(&t->watches, w, next);
}

void
bk_trust_unwatch(struct bk_trust_watch *w)
{
	if (w->changed != NULL)
		LIST_REMOVE(w, next);
	w->changed = NULL;
}

const struct bk_identity *
bk_trust_self(const struct bk_trust *t)
{
	return (&t->self);
}

bool
bk_trust_has_key(const struct bk_trust *t)
{
	return (t->has_key);
}

const char *
bk_trust_file(const struct bk_trust *t)
{
	return (t->file);
}

const struct bk_peer_line *
bk_trust_lines(const struct bk_trust *t, size_t *n)
{
	*n = t->lines.n;
	return (t->lines.all);
}

struct bk_tls *
bk_trust_tls(const struct bk_trust *t)
{
	return (t->tls);
}

/* Copy "[IPV6]:PORT" to `bare` without the brackets, which is the form of a
 * bookie id. Return `bare`, or `name` if it has another form. */
static const char *
without_brackets(const char *name, char bare[HOST_MAX_BYTES])
{
	const char *close = *name == '[' ? strstr(name, "]:") : NULL;

	if (close == NULL || strchr(name, ':') > close ||
	    strlen(name) >= HOST_MAX_BYTES)
		return (name);
	(void)snprintf(bare, HOST_MAX_BYTES, "%.*s%s", (int)(close - name - 1),
	    name + 1, close + 1);
	return (bare);
}

/* Return whether a line matches the name of a server or of a TLS client. */
static bool
matches_name(const struct bk_peer_line *line, const char *name)
{
	char pattern[HOST_MAX_BYTES], bare[HOST_MAX_BYTES];

	return (bk_name_matches(line->name, name) ||
	    (*line->name == '[' &&
		bk_name_matches(without_brackets(line->name, pattern),
		    without_brackets(name, bare))));
}

/* Return whether a line matches a client's address, either in the canonical
 * form `host` or as the socket reports it, with or without the port. */
static bool
matches_address(const struct bk_peer_line *line, const struct bk_host *host,
    const char *address)
{
	size_t bracket = *address == '[';
	const char *end = strrchr(address, bracket ? ']' : ':');
	char literal[HOST_MAX_BYTES];

	if (bk_host_covers(&line->host, host))
		return (true);
	/* As a character class, the "[::1]" in "[::1]:*" would match the first
	 * colon of every mapped address. */
	if (end != NULL && *line->name != '[') {
		(void)snprintf(literal, sizeof(literal), "%.*s",
		    (int)(end - address - (ptrdiff_t)bracket),
		    address + bracket);
		if (bk_name_matches(line->name, literal))
			return (true);
	}
	return (matches_name(line, address));
}

/* bk-server and "bk-ledger cluster credentials" give these names to the key of bk-users. */
bool
bk_peer_is_users(const struct bk_peer_line *line)
{
	return (line->kind == BK_PEER_KEY &&
	    (strcmp(line->name, "client/users") == 0 ||
		strcmp(line->name, "client/reader") == 0));
}

bool
bk_peer_is_confined(const struct bk_peer_line *line)
{
	return (line->rights.host != NULL || bk_peer_is_users(line));
}

bool
bk_peer_is_barred_from_hubs(const struct bk_peer_line *line)
{
	const struct bk_rights *r = &line->rights;
	const struct bk_bytes all = {};

	return (bk_peer_is_confined(line) &&
	    !bk_rights_allow(r, BK_MAY_ADMIN, all) &&
	    !bk_rights_allow(r, BK_MAY_RELAY, all) &&
	    !bk_rights_allow(r, BK_MAY_SUBSCRIBE, all));
}

bool
bk_peer_line_overrides(const struct bk_peer_line *later,
    const struct bk_peer_line *earlier)
{
	return (later->host.is_mapped && !earlier->host.is_mapped &&
	    isdigit((unsigned char)*earlier->name) &&
	    bk_host_covers(&earlier->host, &later->host));
}

static const struct bk_peer_line *
find_plain(const struct bk_trust *t, const char *address)
{
	const struct bk_peer_line *first = NULL;
	struct bk_host host;

	bk_host_from_address(&host, address);
	for (size_t i = 0; i < t->lines.n; i++) {
		const struct bk_peer_line *line = &t->lines.all[i];

		if (line->kind != BK_PEER_PLAIN ||
		    (first != NULL && !bk_peer_line_overrides(line, first)) ||
		    !matches_address(line, &host, address))
			continue;
		first = line;
	}
	return (first);
}

enum bk_transport
bk_trust_transport(const struct bk_trust *t, const char *name)
{
	enum bk_transport way = BK_TRANSPORT_UNLISTED;

	for (size_t i = 0; i < t->lines.n; i++) {
		if (t->lines.all[i].kind == BK_PEER_TLS ||
		    !matches_name(&t->lines.all[i], name))
			continue;
		if (t->lines.all[i].kind == BK_PEER_KEY)
			return (BK_TRANSPORT_ENCRYPTED);
		way = BK_TRANSPORT_PLAIN;
	}
	return (way);
}

const struct bk_peer_line *
bk_trust_near_miss(const struct bk_trust *t, const char *name)
{
	const char *port = strrchr(name, ':');
	char host[256];

	if (port == NULL)
		return (NULL);
	(void)snprintf(host, sizeof(host), "%.*s", (int)(port - name), name);
	for (size_t i = 0; i < t->lines.n; i++) {
		const struct bk_peer_line *line = &t->lines.all[i];

		/* A line with rights describes a client. */
		if (line->kind == BK_PEER_PLAIN || line->rights.n > 0)
			continue;
		/* Either the line omits the port, or it asks for TLS on the
		 * port of a hub. */
		if (matches_name(line, name) ?
			strstr(line->name, port) != NULL :
			matches_name(line, host))
			return (line);
	}
	return (NULL);
}

static bool
has_key(const struct bk_peer_line *line, const uint8_t key[BK_PUBLIC_KEY])
{
	return (line->kind == BK_PEER_KEY &&
	    sodium_memcmp(line->key, key, BK_PUBLIC_KEY) == 0);
}

bool
bk_trust_expects(const struct bk_trust *t, const char *name,
    const uint8_t key[BK_PUBLIC_KEY])
{
	for (size_t i = 0; i < t->lines.n; i++)
		if (matches_name(&t->lines.all[i], name) &&
		    has_key(&t->lines.all[i], key))
			return (true);
	return (false);
}

const struct bk_peer_line *
bk_trust_find(const struct bk_trust *t, const char *address, const uint8_t *key)
{
	if (key == NULL)
		return (find_plain(t, address));
	for (size_t i = 0; i < t->lines.n; i++)
		if (has_key(&t->lines.all[i], key))
			return (&t->lines.all[i]);
	return (
	    t->source != NULL ? t->source->find(t->source->arg, key) : NULL);
}

enum bk_absence
bk_trust_why_absent(const struct bk_trust *t, const uint8_t *key)
{
	return (t->source != NULL ? t->source->why_absent(t->source->arg, key) :
				    BK_KEY_UNKNOWN);
}

void
bk_trust_connected(const struct bk_trust *t, const uint8_t *key)
{
	if (t->source != NULL)
		t->source->connected(t->source->arg, key);
}

void
bk_trust_set_observer(struct bk_trust *t,
    const struct bk_client_observer *observer)
{
	t->observer = observer;
}

bool
bk_trust_observe_open(const struct bk_trust *t, const char *address,
    const uint8_t *key)
{
	const struct bk_peer_line *peer =
	    t->observer != NULL ? bk_trust_find(t, NULL, key) : NULL;

	return (peer != NULL &&
	    t->observer->opened(t->observer->arg, address, peer));
}

void
bk_trust_observe_close(const struct bk_trust *t, const char *address)
{
	if (t->observer != NULL)
		t->observer->closed(t->observer->arg, address);
}

const struct bk_peer_line *
bk_trust_find_tls(const struct bk_trust *t, const char *name)
{
	if (name == NULL || *name == '\0')
		return (NULL);
	for (size_t i = 0; i < t->lines.n; i++)
		if (t->lines.all[i].kind == BK_PEER_TLS &&
		    matches_name(&t->lines.all[i], name))
			return (&t->lines.all[i]);
	return (NULL);
}
