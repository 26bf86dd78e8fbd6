/*
 * channel.h - an encrypted, mutually authenticated channel between two
 * programs. This module only transforms bytes; it does no I/O and reads no
 * clock.
 *
 * A channel starts with a handshake of four messages, which the caller wraps in
 * frames of its own protocol (see bk-wire(7)):
 *
 *	initiator                          responder
 *	32 bytes: Noise XX message 0  ->
 *	                              <-   128: message 1
 *	137: message 2, stream start  ->
 *	                              <-   41: stream start
 *
 * Each side may send data once it has sent its second handshake message. Data
 * is sent in encrypted blocks, called batches. Each direction is a libsodium
 * secretstream, so a modified, missing, repeated or reordered batch is detected
 * and ends the channel. The key changes every BK_CHANNEL_REKEY bytes.
 *
 * The initiator first calls bk_channel_handshake() with an empty message. Both
 * sides then call it for each message received and send its output, if any.
 * Once bk_channel_peer() returns a key, the caller must check that the key
 * belongs to a trusted peer.
 */
#ifndef BK_CHANNEL_H
#define BK_CHANNEL_H

#include "base/status.h"
#include "crypto/identity.h"

#define BK_HANDSHAKE_MAX 137 /* Size limit of a handshake message. */

/* Maximum plaintext bytes in a batch (one encrypted block). */
#define BK_BATCH_MAX 65536
/* Size of the header of an encrypted block (batch). The header holds a 4-byte
 * length, and one byte that libsodium's secretstream uses for the message
 * type. */
#define BK_BATCH_HEAD 5
/* Size of the authentication tag that ends an encrypted block. */
#define BK_BATCH_TAIL 16
/* Maximum size of an encrypted block (batch), without its length prefix. */
#define BK_BATCH_CIPHERTEXT_MAX (BK_BATCH_MAX + 17)

/* A channel replaces its sending key after encrypting this many bytes with
 * it. */
#define BK_CHANNEL_REKEY ((uint64_t)64 << 20)

struct bk_channel;

/* Create a channel, which uses less than 1 KiB. `self` is this program's
 * identity and must outlive the channel. `protocol` names the application
 * protocol and must be the same on both sides. Returns NULL when out of
 * memory. */
struct bk_channel *bk_channel_new(bool initiator,
    const struct bk_identity *self, const char *protocol);
/* Wipe and free the channel. c may be NULL. */
void bk_channel_free(struct bk_channel *c);

/* Process the peer's next handshake message, which is empty for the initiator's
 * first call. Writes *len bytes of response to out; *len is 0 if there is
 * nothing to send. Returns BK_OK, or BK_EPROTO if the message was modified or
 * belongs to another handshake. The caller must then close the connection. */
enum bk_status bk_channel_handshake(struct bk_channel *c,
    struct bk_bytes message, uint8_t out[BK_HANDSHAKE_MAX], size_t *len);
/* Return the peer's authenticated public key, or NULL if it is not known
 * yet. */
const uint8_t *bk_channel_peer(const struct bk_channel *c);
/* Return whether the handshake has advanced far enough to send, or to receive,
 * encrypted data. */
bool bk_channel_can_send(const struct bk_channel *c);
bool bk_channel_can_receive(const struct bk_channel *c);

/* Encrypt `len` bytes, from 1 to BK_BATCH_MAX, in place in the buffer `batch`.
 * The plaintext must start at batch + BK_BATCH_HEAD and be followed by
 * BK_BATCH_TAIL free bytes. Returns the number of bytes to send, including the
 * header and the authentication tag. */
size_t bk_channel_encrypt(struct bk_channel *c, uint8_t *batch, size_t len);
/* Decrypt in place one block from bk_channel_encrypt(), given without its
 * length prefix. Returns BK_OK, or BK_EPROTO if the block was modified or is
 * out of sequence. After BK_EPROTO the caller must close the connection. */
enum bk_status bk_channel_decrypt(struct bk_channel *c, uint8_t *ciphertext,
    size_t len, struct bk_bytes *plain);

#endif
