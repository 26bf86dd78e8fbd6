/*
 * v3.h - the constants of bookie protocol v3, and the framing that its request
 * and response codecs share. Private to lib/wire.
 */
#ifndef BK_WIRE_V3_H
#define BK_WIRE_V3_H

#include "wire/bookie/bookie_msg.h"
#include "wire/core/pb.h"

enum { BK_V3_VERSION_ONE = 1, BK_V3_VERSION_THREE = 3 };

enum {
	BK_V3_READ_ENTRY = 1,
	BK_V3_ADD_ENTRY = 2,
	BK_V3_AUTH = 5,
	BK_V3_WRITE_LAC = 6,
	BK_V3_READ_LAC = 7,
	BK_V3_BOOKIE_INFO = 8,
	BK_V3_START_TLS = 9,
	BK_V3_FORCE = 10,
	BK_V3_LIST = 11,
	BK_V3_OPERATION_MAX = 12,
};

enum {
	BK_V3_FLAG_FENCE = 1,
	BK_V3_FLAG_PIGGYBACK = 2,
	BK_V3_FLAG_RECOVERY = 1
};
enum { BK_V3_WRITE_DEFERRED_SYNC = 1 };

/* Field numbers common to Request and Response. */
enum {
	BK_V3_F_HEADER = 1,
	BK_V3_F_STATUS = 2,
	BK_V3_F_FIRST_MESSAGE = 100,
	BK_V3_F_LAST_MESSAGE = 108
};

/* The field numbers of this project's extensions start here. Other
 * implementations skip fields that they do not know. */
#define BK_V3_EXTENSION 1000
/* The sub-message of a refusal that names the missing rights. */
#define BK_V3_F_MISSING_RIGHTS 3000

/*
 * Convert between our operations and statuses and their v3 numbers.
 * bk_v3_op_field() returns the field number of an operation's sub-message, or
 * -1 if it has none.
 */
int bk_v3_op_field(enum bk_op op);
enum bk_op bk_v3_op_of(int32_t operation);
int32_t bk_v3_operation(enum bk_op op);

int bk_v3_status_of(uint64_t code, enum bk_status *status);
uint32_t bk_v3_code_of(enum bk_status status);

/* A decoded BKPacketHeader. */
struct bk_v3_header {
	int32_t version;
	int32_t operation;
	uint64_t txn_id;
	uint32_t priority;
};
/* Decode a header. Return BK_OK, or BK_EPROTO if a required field is missing or
 * has an unknown enum value. */
enum bk_status bk_v3_header_decode(struct bk_bytes bytes,
    struct bk_v3_header *h);

/* The outer Request or Response: its header, optional status and sub-messages.
 * The decoder returns BK_EPROTO if it is malformed or has no header. */
struct bk_v3_envelope {
	struct bk_bytes header;
	struct bk_bytes
	    message[BK_V3_F_LAST_MESSAGE - BK_V3_F_FIRST_MESSAGE + 1];
	struct bk_bytes missing_rights;
	bool has_status;
	uint64_t status;
};
enum bk_status bk_v3_envelope_decode(const uint8_t *p, size_t len,
    struct bk_v3_envelope *e);
/* Store the sub-message for the operation `op` in *message. If the frame lacks
 * it, message->data is NULL. Return false if the protocol defines no
 * sub-message for `op`. */
bool bk_v3_envelope_message(const struct bk_v3_envelope *e, enum bk_op op,
    struct bk_bytes *message);

/* struct bk_v3_parts holds a sub-message while it is being encoded. Its body,
 * such as an entry, is not copied. The fields before and after the body are
 * copied into fixed-size buffers. Encoding therefore fails with EINVAL if a
 * master key or an encoded LAC is larger than about BK_V3_SMALL bytes. */
#define BK_V3_SMALL 512
struct bk_v3_parts {
	uint8_t pre[BK_V3_SMALL + 64];
	size_t npre;
	struct bk_bytes body;
	uint32_t body_field; /* field number of the body, or 0 if none */
	uint8_t post[80];
	size_t npost;
	bool failed;
};

void bk_v3_put_int(struct bk_v3_parts *m, uint32_t number, int64_t v);
void bk_v3_put_bytes(struct bk_v3_parts *m, uint32_t number, struct bk_bytes v);
void bk_v3_put_body(struct bk_v3_parts *m, uint32_t number, struct bk_bytes v);

/*
 * Describes the frame that bk_v3_frame_put() appends. If `raw_header` is set,
 * it is used as the header; otherwise a header is built. A negative
 * `status_code` omits the status. If `field` is 0, the sub-message is omitted.
 * If `body_last` is true, the body is left out, and the caller must send it
 * next.
 */
struct bk_v3_frame {
	struct bk_bytes raw_header;
	int32_t operation;
	uint64_t txn_id;
	uint32_t priority;
	int64_t status_code;
	uint32_t field;
};
int bk_v3_frame_put(const struct bk_v3_frame *f, struct bk_v3_parts *m,
    bool body_last, struct bk_buf *out);

#endif
