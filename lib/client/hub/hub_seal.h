/* hub_seal.h - bodies of messages sealed end to end (seal.h): their header says
 * so, and hubs pass both on as they are. */
#ifndef BK_HUB_SEAL_H
#define BK_HUB_SEAL_H

#include "crypto/seal.h"
#include "wire/hedwig.h"

/* The largest body that can be sealed. */
#define BK_HUB_SEALED_MAX (BK_HUB_BODY_MAX - BK_SEAL_OVERHEAD)

/* Seal *body for a topic. header is the encoded MessageHeader that it will have.
 * *body is then valid until seal is used again. 0, or -1 when out of memory. */
int bk_hub_seal(struct bk_seal *seal, struct bk_bytes topic,
    struct bk_bytes header, struct bk_bytes *body);

/*
 * Open the body of a delivered message with seal, or with NULL see that there is
 * nothing to open. BK_OK: it is as it was published, valid as above. Or, with m
 * as it was: ESEALED, EPLAIN, ENOKEY, ESEAL, EBADVERSION, ENOMEM.
 */
enum bk_status bk_hub_unseal(struct bk_seal *seal, struct bk_bytes topic,
    struct bk_hub_message *m);

#endif
