/*
 * hub_encrypt.h - end-to-end encryption of message bodies.
 *
 * A mark in the message header says that the body is encrypted. Hubs store and
 * forward the mark and the body unchanged. The topic and the header's
 * properties are authenticated but not encrypted.
 */
#ifndef BK_HUB_ENCRYPT_H
#define BK_HUB_ENCRYPT_H

#include "crypto/encrypt.h"
#include "wire/hedwig/hedwig.h"

/* The largest message body, in bytes, that still fits the hub's limit after
 * encryption. */
#define BK_HUB_ENCRYPTED_MAX (BK_HUB_BODY_MAX - BK_ENCRYPT_OVERHEAD)

/* Encrypt *body for a topic. `header` is the encoded MessageHeader that will be
 * published with the body. The new *body is valid until the keyring is next
 * used. Return 0, or -1 if out of memory. */
int bk_hub_encrypt(struct bk_keyring *keyring, struct bk_bytes topic,
    struct bk_bytes header, struct bk_bytes *body);

/*
 * Decrypt the body of a delivered message. If `keyring` is NULL, only check
 * that the body is not encrypted. On BK_OK, m->body is the plaintext, valid
 * until the keyring is next used. Otherwise `m` is unchanged, and the result is
 * ESEALED (encrypted, but no keyring), EPLAIN (not encrypted), ENOKEY, ESEAL,
 * EBADVERSION or ENOMEM.
 */
enum bk_status bk_hub_decrypt(struct bk_keyring *keyring, struct bk_bytes topic,
    struct bk_hub_message *m);

#endif
