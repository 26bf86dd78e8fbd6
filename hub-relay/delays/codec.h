/*
 * codec.h - the stored forms of delayed messages: the body of a REC_DELAY, and the table
 * in a snapshot. bk-disk(5) describes both.
 */
#ifndef HUB_DELAYS_CODEC_H
#define HUB_DELAYS_CODEC_H

#include "hub-relay/delays/table.h"
#include "wire/hedwig/hedwig.h"

/* Append the body of a REC_DELAY, with the header and body of `m`. */
void delay_body_put(struct bk_hub_due due, const struct bk_hub_message *m,
    struct bk_buf *out);
/* Decode such a body. Return false if it is malformed. */
bool delay_body_get(struct bk_bytes body, struct bk_hub_due *due,
    struct bk_hub_message *m);

/* Append the waiting messages and the shard's time to a snapshot. Append nothing if
 * the shard has never had a delayed message. */
void delays_save(const struct delays *t, int64_t now_ms, struct bk_buf *out);
/* If a saved table is at the cursor, load it into the empty table `t`, and set *saved_ms
 * to its time. Return BK_OK, BK_EBADMETA or BK_ENOMEM. */
enum bk_status delays_load(struct delays *t, const struct topics *topics,
    struct bk_cursor *c, int64_t *saved_ms);

#endif
