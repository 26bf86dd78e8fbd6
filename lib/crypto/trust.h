/*
 * trust.h - whom a program knows, and as whom it is known: its own key, and a
 * file of peers, one a line:
 *
 *	NAME  KEY    [RIGHT...]
 *	NAME  plain  [RIGHT...]
 *
 * NAME is what the peer is called by, an address, a bookie id or a region, or a
 * pattern of sh for several. KEY is its public key; several lines may give one
 * name several keys, so that keys can be replaced. "plain" is for those who are
 * spoken to, or may come, without encryption. Who has a key is never spoken to in
 * plain. What RIGHT may be stands in rights.h. "#" begins a comment.
 */
#ifndef BK_TRUST_H
#define BK_TRUST_H

#include "crypto/identity.h"
#include "crypto/rights.h"

#include <bsd/sys/queue.h>

struct bk_trust;

/* One line of the file. */
struct bk_peer_line {
	char *name;
	bool is_plain;
	uint8_t key[BK_PUBLIC_KEY];
	struct bk_rights rights;
};

/* Read both files. peers_file NULL: nothing is said about anybody. key_file NULL: a
 * new identity that lasts as long as this, enough to find out who others are; a
 * file of peers with keys needs one that stays. NULL with why filled: a file is
 * missing or wrong. */
#define BK_TRUST_WHY 512
struct bk_trust *bk_trust_open(const char *key_file, const char *peers_file,
    char why[BK_TRUST_WHY]);
/* Read the peers again. 0, or -1 with why filled, and all stays as it was. */
int bk_trust_reload(struct bk_trust *t, char why[BK_TRUST_WHY]);
/* Grows when what was read again has changed: lines of before are gone then. 0
 * of NULL. */
uint64_t bk_trust_generation(const struct bk_trust *t);
/* The same as a call, inside of bk_trust_reload(). It must not end another watch.
 * The watch is the caller's, zeroed before; unwatch() does nothing to one that is
 * not watched. */
struct bk_trust_watch {
	LIST_ENTRY(bk_trust_watch) next;
	void (*changed)(void *arg); /* NULL: not watched */
	void *arg;
};
void bk_trust_watch(struct bk_trust *t, struct bk_trust_watch *w,
    void (*changed)(void *arg), void *arg);
void bk_trust_unwatch(struct bk_trust_watch *w);
/* NULL is fine. */
void bk_trust_close(struct bk_trust *t);

const struct bk_identity *bk_trust_self(const struct bk_trust *t);
/* Whether its key is one that others can know. */
bool bk_trust_has_key(const struct bk_trust *t);
/* The file of peers, for people; NULL: there is none. */
const char *bk_trust_file(const struct bk_trust *t);

/* How to speak to a peer of that name: by a key we know, in plain, or it is not
 * said. */
enum bk_way { BK_WAY_UNSAID, BK_WAY_PLAIN, BK_WAY_KEY };
enum bk_way bk_trust_way(const struct bk_trust *t, const char *name);
/* Whether one of the keys of that name is this. */
bool bk_trust_expects(const struct bk_trust *t, const char *name,
    const uint8_t key[BK_PUBLIC_KEY]);

/* The first line for whoever has proved this key, or, with key NULL, for whoever
 * comes in plain from this address, "HOST:PORT", of which a line may name the host
 * alone. NULL: it is not known. Valid until the next reload. */
const struct bk_peer_line *bk_trust_find(const struct bk_trust *t,
    const char *address, const uint8_t *key);

#endif
