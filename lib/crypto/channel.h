/*
 * channel.h - an encrypted connection between two programs that prove their
 * identities to each other, as a pure transform of bytes: no I/O, no clock.
 *
 * First a handshake of four messages, the initiator's first, which travel in
 * whatever the protocol has for that (bk-wire(7)):
 *
 *	initiator                          responder
 *	32 bytes: Noise XX message 0  ->
 *	                              <-   128: message 1
 *	137: message 2, its stream    ->
 *	                              <-   41: its stream
 *
 * The initiator may send batches behind its second message, the responder
 * behind its own second. Each direction is a secretstream of libsodium: what is
 * altered, left out, repeated or swapped is noticed and ends the channel, and
 * the key is replaced every BK_CHANNEL_REKEY bytes.
 *
 *	struct bk_channel *c = bk_channel_new(true, &me, "bookie");
 *	uint8_t message[BK_HANDSHAKE_MAX];
 *	size_t len;
 *
 *	bk_channel_shake(c, (struct bk_bytes){NULL, 0}, message, &len);
 *	... send it; with each message that comes:
 *	bk_channel_shake(c, theirs, message, &len);
 *	... send len bytes, if any; once bk_channel_peer() tells who it is, see
 *	whether it is one we know.
 */
#ifndef BK_CHANNEL_H
#define BK_CHANNEL_H

#include "base/status.h"
#include "crypto/identity.h"

#define BK_HANDSHAKE_MAX 137 /* bytes of a message */

#define BK_BATCH_MAX 65536 /* plain bytes */
#define BK_BATCH_HEAD 5    /* before them: a u32 length, and an encrypted tag */
#define BK_BATCH_TAIL 16   /* behind them */
#define BK_BATCH_SEALED_MAX (BK_BATCH_MAX + 17) /* what the length may say */

#define BK_CHANNEL_REKEY ((uint64_t)64 << 20) /* plain bytes */

struct bk_channel;

/* self is kept by reference. protocol names what the connection is for: both
 * sides must say the same. NULL when out of memory. Costs less than 1 KiB. */
struct bk_channel *bk_channel_new(bool initiator,
    const struct bk_identity *self, const char *protocol);
/* Wipe and free it. NULL is fine. */
void bk_channel_free(struct bk_channel *c);

/* Take the peer's next handshake message, none at the initiator's start, and
 * give the answer: *len bytes in out, 0 if there is none. BK_OK, or BK_EPROTO:
 * altered, or not made for this handshake; the connection must end. */
enum bk_status bk_channel_shake(struct bk_channel *c, struct bk_bytes message,
    uint8_t out[BK_HANDSHAKE_MAX], size_t *len);
/* The public key the peer has proved to have; NULL until it has. */
const uint8_t *bk_channel_peer(const struct bk_channel *c);
/* Whether batches may be sent, and taken. */
bool bk_channel_sends(const struct bk_channel *c);
bool bk_channel_takes(const struct bk_channel *c);

/* Seal 1 to BK_BATCH_MAX plain bytes in place: they stand at batch +
 * BK_BATCH_HEAD and have BK_BATCH_TAIL bytes of room behind them. Returns the
 * size of the whole, which is to be sent. */
size_t bk_channel_seal(struct bk_channel *c, uint8_t *batch, size_t len);
/* Open what stands behind a batch's length, in place. BK_OK, or BK_EPROTO: it is
 * not the peer's next batch; the connection must end. */
enum bk_status bk_channel_open(struct bk_channel *c, uint8_t *sealed,
    size_t len, struct bk_bytes *plain);

#endif
