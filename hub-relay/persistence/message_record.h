/* message_record.h - the fast encoder for the REC_MSG records of a log. */
#ifndef HUB_MESSAGE_RECORD_H
#define HUB_MESSAGE_RECORD_H

#include "base/varint.h"
#include "hub-relay/persistence/record.h"
#include "wire/hedwig/hedwig.h"

/* Append a REC_MSG with the fields of `r` and the encoded message `m` as its body. The
 * output is the same as that of record_put(). m->id must equal r->id. Return the size of
 * the encoded message. */
size_t message_record_put(const struct record *r,
    const struct bk_hub_message *m, struct bk_buf *out);

/* Return the first byte of the local id among the fields that follow the body of a
 * stored Message. Return NULL if they have another layout, or if `trailer` is NULL. */
const uint8_t *message_find_id(const uint8_t *trailer, const uint8_t *end);

/*
 * The encoded fields before and after the body of a message record. Consecutive
 * messages of one request differ only in their bodies and in the lowest bits of
 * their ids and sequence numbers, so their records are copied from a template.
 */
struct message_template {
	uint8_t head[48], tail[48];
	size_t head_len, tail_len;
	/* Offsets of the first bytes of the id and the sequence number in
	 * `head`, and of the id in `tail`. */
	size_t id_at, number_at, tail_id_at;
	/* How many records the template fits. It no longer does once the
	 * low seven bits of the id or the sequence number overflow. */
	uint32_t left;
};

#define MESSAGE_TEMPLATE_USES 127 /* the highest value of `left` */
/* How far message_template_put() may write beyond its last record. */
#define MESSAGE_TEMPLATE_SLACK 48

/* Make a template for the messages that follow an encoded record. t->left is 0
 * if the record is not a suitable REC_MSG. */
void message_template_init(struct message_template *t, struct bk_bytes record);
/* Append the records of the `n` messages that follow the template's record. `n`
 * must not exceed t->left, and `out` must have enough space. */
void message_template_put(const struct message_template *t,
    const struct bk_bytes *bodies, size_t n, struct bk_buf *out);

/* Return the size of the encoded Message with a body of `len` bytes. */
static inline size_t
message_template_message_size(const struct message_template *t, size_t len)
{
	return (1 + bk_varint_size(len) + len + t->tail_len);
}

/* Return the size of that message's record. */
static inline size_t
message_template_record_size(const struct message_template *t, size_t len)
{
	len = t->head_len - 1 + message_template_message_size(t, len);
	return (1 + bk_varint_size(len) + len);
}

#endif
