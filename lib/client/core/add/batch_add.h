/*
 * batch_add.h - stores an entry batch on one bookie, whether or not that bookie
 * supports batches.
 *
 * A bookie that does not support batches gets one ordinary add request per
 * entry. The client limits the total number of such adds in flight to each
 * bookie. The limit shrinks while the bookie is overloaded, and refused adds
 * are sent again after a backoff.
 */
#ifndef BK_BATCH_ADD_H
#define BK_BATCH_ADD_H

#include "client/core/client.h"

struct bk_batch_call;

/*
 * Send a BK_OP_ADD_BATCH or BK_OP_ADD request, like send() in env/env.h, using
 * the protocol version c->wire_version. A batch and its master key are not
 * copied, and must stay valid until the call ends. `timeout` applies to each
 * request that is sent for the call.
 *
 * Return the call, or NULL with errno set. Unless the call is canceled, cb runs
 * once, from the event loop, and the call is freed before that. The response
 * has the request's ids, and the status BK_OK if every entry is durable. After
 * any other status, some of the entries may be stored. BK_ETOOMANY means that
 * the caller should send the request again later.
 */
struct bk_batch_call *bk_batch_send(struct bk_client *c, struct bk_peer *peer,
    const struct bk_request *req, int64_t timeout, bk_reply_cb *cb, void *arg);
/* Cancel and free a call whose callback has not run. Accepts NULL. */
void bk_batch_cancel(struct bk_batch_call *call);
/* Return for how long the call has made no progress; see bk_env_ops.stalled. */
int64_t bk_batch_stalled(const struct bk_batch_call *call);
/* Return whether the bookie's budget has room for more adds. The batches that wait to be
 * sent as ordinary adds count too. */
bool bk_may_upload(const struct bk_client *c, struct bk_peer *peer);

/* Return whether the bookie is known not to support batches. Compressing a
 * batch for such a bookie would be wasted work. */
bool bk_batch_unsupported(const struct bk_client *c,
    const struct bk_peer *peer);

#endif
