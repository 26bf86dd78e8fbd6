/*
 * secure.h - the encrypted layer of a connection, between its queues and its
 * socket: who has to be there, the handshake, batches. Only conn.c uses the
 * functions; who opens a connection fills a struct bk_security.
 */
#ifndef BK_SECURE_H
#define BK_SECURE_H

#include "crypto/trust.h"
#include "loop/conn/inq.h"
#include "loop/conn/outq.h"
#include "wire/envelope.h"

#include <sys/types.h>

struct bk_security {
	struct bk_trust *trust;
	const struct bk_envelope *envelope;
	/* Who opens the connection says whom it calls, as the file of peers
	 * names it. Who accepts it says from which address it comes. */
	const char *name;
	bool accepts;
	/* Plain only if the file says so; else also where there is no file. */
	bool strict;
};

struct bk_secure;

/* how and what it points to are kept by reference. *secure is NULL when the
 * peer is spoken to in plain. 0, or -1 when out of memory. */
int bk_secure_new(const struct bk_security *how, struct bk_secure **secure);
void bk_secure_free(struct bk_secure *s);

/* Whether the file of peers, which was read again, still has who is there; s NULL:
 * spoken to in plain. While a handshake lasts that is still to be seen. */
bool bk_secure_is_welcome(const struct bk_security *how,
    const struct bk_secure *s);

/* Whether the time of a handshake runs: it has begun, or nothing else will do. */
bool bk_secure_is_shaking(const struct bk_secure *s);
/* Whether the peer speaks plain, and may: there is nothing more to do here. */
bool bk_secure_is_plain(const struct bk_secure *s);
/* The public key the peer has proved, or NULL. */
const uint8_t *bk_secure_peer(const struct bk_secure *s);
/* Why BK_INQ_REFUSED, for people; lives as long as s. */
const char *bk_secure_why(const struct bk_secure *s);

/* As the functions of inq.h: read once, or, with fd -1, go on with what is kept;
 * frames come through in. */
enum bk_inq_result bk_secure_take(struct bk_secure *s, struct bk_inq *in,
    int fd, bk_inq_frame_fn *frame, void *arg);
/* Bytes kept that are no frame yet, or were not wanted. */
size_t bk_secure_kept(const struct bk_secure *s);

/* Whether what is queued may be written: the handshake is that far. */
bool bk_secure_sends(const struct bk_secure *s);
/* Bytes taken off the queue, or of the handshake, that are not written. */
size_t bk_secure_sealed(const struct bk_secure *s);
/* One send(2) of those, or else of what is queued, in batches. Bytes written, or -1
 * with errno. */
ssize_t bk_secure_write(struct bk_secure *s, struct bk_outq *out, int fd);

#endif
