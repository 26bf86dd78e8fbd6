/*
 * trust.h - a program's own key and the peers that it trusts. The peers file
 * has one peer per line:
 *
 *	NAME  KEY    [RIGHT...]
 *	NAME  plain  [RIGHT...]
 *	NAME  tls    [RIGHT...]
 *
 * NAME is an address, a bookie id, a region name or a shell pattern. KEY is the
 * peer's public key. Several lines may give different keys for one name, which
 * allows key rotation. "plain" permits unencrypted connections to or from the
 * peer, but a connection to a peer that has a key is always encrypted. "tls"
 * permits TLS connections to the bookie NAME. It also admits a TLS client whose
 * certificate has the common name NAME. rights.h describes RIGHT. "#" starts a
 * comment.
 */
#ifndef BK_TRUST_H
#define BK_TRUST_H

#include "crypto/address.h"
#include "crypto/identity.h"
#include "crypto/rights.h"
#include "crypto/tls.h"

#include <bsd/sys/queue.h>

struct bk_trust;

/* One line of the peers file. */
struct bk_peer_line {
	char *name;
	enum { BK_PEER_KEY, BK_PEER_PLAIN, BK_PEER_TLS } kind;
	uint8_t key[BK_PUBLIC_KEY];
	struct bk_rights rights;
	struct bk_host host; /* `name` as a pattern for client addresses. */
	unsigned number;     /* Line number, starting at 1. */
	/* A warning if the line probably does not mean what its author
	 * intended, or NULL. */
	const char *mistake;
	/* For an admitted key, the bk_trust_epoch() since which it has these rights. */
	uint64_t since;
};

/* Return whether the line has the key of the group bk-users. */
bool bk_peer_is_users(const struct bk_peer_line *line);
/* Return whether the peer is an admitted machine, which has `own`, or the group bk-users. */
bool bk_peer_is_confined(const struct bk_peer_line *line);
/* Return whether the peer may not read the entries of the hubs' ledgers even with `read`.
 * They hold the messages of all topics. */
bool bk_peer_is_barred_from_hubs(const struct bk_peer_line *line);

/* Return whether the "plain" line `later` takes precedence over `earlier`,
 * although both match a client. A file may have a line for an IPv4 client in the
 * mapped form below an IPv4 line that covers it. */
bool bk_peer_line_overrides(const struct bk_peer_line *later,
    const struct bk_peer_line *earlier);

/*
 * Read the key file and the peers file; either path may be NULL. Without a key
 * file, a temporary key pair is generated, so that the program can still
 * perform a handshake to learn a peer's public key. A key file is required if
 * the peers file lists public keys. Returns NULL, with a message in `why`, if a
 * file is missing or invalid.
 */
#define BK_TRUST_WHY BK_TLS_WHY
struct bk_trust *bk_trust_open(const char *key_file, const char *peers_file,
    char why[BK_TRUST_WHY]);
/* Enable TLS if `config` contains any --tls-* setting. Call this at most once,
 * before any connection uses t. Returns 0, or -1 with a message in `why`. */
int bk_trust_use_tls(struct bk_trust *t, const struct bk_tls_config *config,
    char why[BK_TRUST_WHY]);
/* Reload t: replace its key, peers and TLS state by those of `fresh`, and free
 * `fresh`. */
void bk_trust_replace(struct bk_trust *t, struct bk_trust *fresh);
/* Return a number that increases whenever a reload finds that the peers file
 * has changed, or 0 if t is NULL. Each increase invalidates all pointers to a
 * struct bk_peer_line. */
uint64_t bk_trust_generation(const struct bk_trust *t);
/* Return how often t has been reloaded. */
uint64_t bk_trust_reloads(const struct bk_trust *t);
/* bk_trust_refresh() calls the function that was set, if any, which reloads t
 * if its files have changed. */
void bk_trust_set_refresh(struct bk_trust *t, void (*refresh)(void));
void bk_trust_refresh(struct bk_trust *t);
/* A registered callback, which bk_trust_replace() calls. The caller owns this
 * struct, zeroes it and passes it to bk_trust_watch(). bk_trust_unwatch() is
 * safe even if the struct is not registered. The callback must not unregister
 * other callbacks. */
struct bk_trust_watch {
	LIST_ENTRY(bk_trust_watch) next;
	void (*changed)(void *arg); /* NULL unless this watch is registered. */
	void *arg;
};
void bk_trust_watch(struct bk_trust *t, struct bk_trust_watch *w,
    void (*changed)(void *arg), void *arg);
void bk_trust_unwatch(struct bk_trust_watch *w);

enum bk_absence {
	BK_KEY_UNKNOWN,
	BK_KEY_UNADMITTED, /* It is unknown in a cluster that admits its machines. */
	BK_KEY_REVOKED,
	BK_KEY_UNDECIDED, /* The source is out of date, so the peer should retry. */
};
/* A second source of clients' keys, which applies to keys that the peers file lacks. */
struct bk_key_source {
	const struct bk_peer_line *(*find)(void *arg, const uint8_t *key);
	enum bk_absence (*why_absent)(void *arg, const uint8_t *key);
	void (*connected)(void *arg, const uint8_t *key);
	void *arg;
};
/* `source` is NULL, or must stay valid until the next call. */
void bk_trust_set_source(struct bk_trust *t,
    const struct bk_key_source *source);
/* Announce that the source's keys have changed. This calls the watches. */
void bk_trust_source_changed(struct bk_trust *t);
/* Like bk_trust_generation(), but a change of the source also counts. */
uint64_t bk_trust_epoch(const struct bk_trust *t);
/* Return why bk_trust_find() does not find `key`. */
enum bk_absence bk_trust_why_absent(const struct bk_trust *t,
    const uint8_t *key);
/* Announce that a client has authenticated with `key`. */
void bk_trust_connected(const struct bk_trust *t, const uint8_t *key);

/* Learns of the connections of clients that authenticate with a key. */
struct bk_client_observer {
	/* Returns whether to call `closed` for this connection. */
	bool (*opened)(void *arg, const char *address,
	    const struct bk_peer_line *peer);
	void (*closed)(void *arg, const char *address);
	void *arg;
};
/* `observer` is NULL, or must stay valid until the next call. */
void bk_trust_set_observer(struct bk_trust *t,
    const struct bk_client_observer *observer);
/* Call the observer's functions, if there is one. */
bool bk_trust_observe_open(const struct bk_trust *t, const char *address,
    const uint8_t *key);
void bk_trust_observe_close(const struct bk_trust *t, const char *address);

/* Wipe the key and free t, which may be NULL. */
void bk_trust_close(struct bk_trust *t);

const struct bk_identity *bk_trust_self(const struct bk_trust *t);
/* Return whether this program's key pair was read from a key file, rather than
 * generated for this run. */
bool bk_trust_has_key(const struct bk_trust *t);
/* Return the path of the peers file, or NULL if there is none. */
const char *bk_trust_file(const struct bk_trust *t);
/* Return the *n lines of the peers file, valid until the next reload. */
const struct bk_peer_line *bk_trust_lines(const struct bk_trust *t, size_t *n);
/* Return the TLS state, valid until the next reload, or NULL if TLS is off. */
struct bk_tls *bk_trust_tls(const struct bk_trust *t);

/* How to connect to a peer, according to the peers file. The peer is either not
 * listed, listed as "plain" (unencrypted), or listed with a public key, which
 * requires encryption. Lines of the form "NAME tls" do not affect this value;
 * bk_trust_find_tls() looks those up. */
enum bk_transport {
	BK_TRANSPORT_UNLISTED,
	BK_TRANSPORT_PLAIN,
	BK_TRANSPORT_ENCRYPTED
};
enum bk_transport bk_trust_transport(const struct bk_trust *t,
    const char *name);
/* Return a key or "tls" line that appears to be meant for the server `name`,
 * to which the program connects unencrypted, or NULL. */
const struct bk_peer_line *bk_trust_near_miss(const struct bk_trust *t,
    const char *name);
/* Return whether the peers file lists `key` for the peer called `name`. */
bool bk_trust_expects(const struct bk_trust *t, const char *name,
    const uint8_t key[BK_PUBLIC_KEY]);

/* Return the first line of the peers file that lists `key`, or else the key's entry
 * in the source, or NULL. If `key` is NULL, search instead for a "plain" (unencrypted) line that
 * matches `address`, with or without its port. The result is valid until the
 * next reload. */
const struct bk_peer_line *bk_trust_find(const struct bk_trust *t,
    const char *address, const uint8_t *key);
/* Return the first line of the form "NAME tls" in the peers file whose NAME
 * matches `name`, or NULL. No line matches a name that is NULL or empty. The
 * result is valid until the next reload. */
const struct bk_peer_line *bk_trust_find_tls(const struct bk_trust *t,
    const char *name);

#endif
