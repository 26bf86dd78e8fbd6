/*
 * bookie_msg.h - requests and responses of the bookie protocol, in a form that
 * is independent of the protocol version. See also bk-wire(7).
 *
 * A frame is a big-endian u32 length followed by that many bytes of payload.
 * The first payload byte identifies the version. Byte slices in a decoded
 * message point into the frame and are valid as long as it is. LAC stands for
 * "last add confirmed", the highest entry id acknowledged to the writer.
 */
#ifndef BK_BOOKIE_MSG_H
#define BK_BOOKIE_MSG_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

enum bk_op {
	BK_OP_ADD = 1,
	BK_OP_READ,
	BK_OP_BATCH_READ, /* exists only in protocol v2 */
	BK_OP_AUTH,
	/* This operation and those listed after it exist only in v3. */
	BK_OP_WRITE_LAC,
	BK_OP_READ_LAC,
	BK_OP_BOOKIE_INFO,
	BK_OP_START_TLS,
	BK_OP_FORCE,
	BK_OP_LIST,
	/* Adds the entry batch in `body`, whose first entry is `entry_id`; see
	 * batch.h. This is an extension of the protocol. A bookie that lacks it
	 * stores nothing, and the client gets BK_EBADVERSION. */
	BK_OP_ADD_BATCH,
	/* Stands for the v3 operation numbers 3, 4 and 12, for which the
	 * protocol defines no request or response message. */
	BK_OP_UNSUPPORTED,
};

/* Request flags. */
enum {
	/* For READ and BATCH_READ: fence the ledger, so that the bookie rejects
	 * further adds from the ledger's writer. */
	BK_REQ_FENCE = 1 << 0,
	/* For ADD: the entry comes from recovery or repair, so the bookie
	 * accepts it even if the ledger is fenced. */
	BK_REQ_RECOVERY = 1 << 1,
	/* For any operation: ask the bookie to give the request priority. */
	BK_REQ_HIGH_PRIORITY = 1 << 2,
	/* For a v3 ADD: the bookie may respond before it syncs the entry to
	 * disk. */
	BK_REQ_DEFERRED_SYNC = 1 << 3,
	/* For a v3 read that waits for the last add confirmed to advance (a
	 * long poll): also return the next entry. */
	BK_REQ_PIGGYBACK = 1 << 4,
	BK_REQ_KEY = 1 << 5, /* master_key is present */
	/* The read is a long poll: the bookie waits until the ledger's last add
	 * confirmed exceeds previous_lac. */
	BK_REQ_PREVIOUS_LAC = 1 << 6,
	BK_REQ_TIMEOUT = 1 << 7, /* timeout_ms is present */
	/*
	 * In a v3 READ: the response may hold entry batches that cover up to
	 * max_count ids from entry_id onwards, and about max_size bytes. This
	 * is an extension of the protocol. A bookie without it returns one
	 * entry.
	 */
	BK_REQ_BATCHES = 1 << 8,
	/* For LIST: also report how many bytes the ledger occupies on the
	 * bookie, in the response's total_space. This is an extension of the
	 * protocol. A bookie that lacks it does not set BK_RESP_TOTAL. */
	BK_REQ_USAGE = 1 << 9,
	/* For WRITE_LAC: keep the LAC in memory only. This is an extension of the
	 * protocol. */
	BK_REQ_VOLATILE = 1 << 10,
	/* For a long poll: wait even if the bookie does not have the ledger yet.
	 * This is an extension of the protocol. */
	BK_REQ_AWAIT_LEDGER = 1 << 11,
	/* For a v3 ADD: the writer ignores the responses on a connection until it
	 * has seen that the ledger is still open. The bookie may therefore accept
	 * the add even if it may have lost an earlier fence. This is an extension
	 * of the protocol. */
	BK_REQ_VERIFIES = 1 << 12,
};

/* Bits of requested_info in a BOOKIE_INFO request. Those from BK_INFO_REPAIR on
 * are extensions of the protocol, which other bookies ignore. */
enum {
	BK_INFO_TOTAL = 1,
	BK_INFO_FREE = 2,
	BK_INFO_REPAIR = 1 << 16,
	BK_INFO_TIMES = 1 << 17,
	BK_INFO_RESERVED = 1 << 18,
	BK_INFO_STATE = 1 << 19,
};

/* What a client is about to do, and the rights that a bookie requires for it.
 * The numbers are those on the wire. */
enum bk_intent {
	BK_INTENT_NONE,
	BK_INTENT_WRITE,      /* add */
	BK_INTENT_RECOVER,    /* add and read */
	BK_INTENT_MANAGE,     /* add or admin=NAME */
	BK_INTENT_ADMINISTER, /* admin */
	/* Whatever the hubs' ledgers need besides read. It has a field of its own. */
	BK_INTENT_READ_HUBS,
};

struct bk_request {
	enum bk_op op;
	uint8_t version; /* protocol version number in the frame */
	/* True if the frame has the v2 layout, even if its version number is
	 * invalid. */
	bool v2;
	unsigned flags;
	uint64_t txn_id; /* v3 txnId, or v2 BATCH_READ requestId */
	int64_t ledger_id;
	/* The entry id, or the first entry id of a BATCH_READ. -1 means the
	 * last entry of the ledger. */
	int64_t entry_id;
	struct bk_bytes master_key;
	/* For ADD, the entry. For WRITE_LAC, the encoded LAC with its
	 * digest. For BOOKIE_INFO, padding that the bookie returns, which is an
	 * extension of the protocol. */
	struct bk_bytes body;
	/* For WRITE_LAC, the same last add confirmed value that is encoded in
	 * `body`. It is only informational. */
	int64_t lac;
	/* For a v3 ADD, the Unix time at which the entry was first added, or 0.
	 * This is an extension of the protocol, which other bookies ignore. */
	int64_t time_ms;
	int64_t previous_lac;
	int64_t timeout_ms;
	int32_t max_count; /* BATCH_READ: most entries to return */
	int64_t max_size;  /* BATCH_READ: most bytes to return */
	/* The bytes that the client expects in the response, or 0 if they are few.
	 * This field is not sent; see bk_env_ops.send. */
	size_t expected_size;
	/* For BOOKIE_INFO: which disk space values to return, as BK_INFO_*
	 * bits. */
	int64_t requested_info;
	/* For BOOKIE_INFO: the bookie refuses the request unless the client has
	 * the rights for `intent` on the named log `name`. This is an extension
	 * of the protocol, which other bookies ignore. */
	enum bk_intent intent;
	struct bk_bytes name;
	struct bk_bytes auth_plugin;
	struct bk_bytes auth_payload;
	/* The encoded v3 header, which responses to AUTH and to unsupported
	 * operations must echo unchanged. */
	struct bk_bytes raw_header;
	int32_t raw_op; /* the operation's number on the wire */
};

/* Bits of bk_response.present: the optional fields that a response has. */
enum {
	BK_RESP_BODY = 1 << 0,
	BK_RESP_MAX_LAC = 1 << 1,
	BK_RESP_LAC_TIME = 1 << 2,
	BK_RESP_LAC_BODY = 1 << 3,
	BK_RESP_TOTAL = 1 << 4,
	BK_RESP_FREE = 1 << 5,
	/* The body of a READ response is not an entry, but one or more entry
	 * batches in ascending order. The first one has the requested entry.
	 * They may also have entries outside the requested range. */
	BK_RESP_BATCHES = 1 << 6,
	/* For an add: a long poll is waiting for the ledger's LAC to advance. This
	 * is an extension of the protocol, and implies BK_REQ_VOLATILE support. */
	BK_RESP_FOLLOWED = 1 << 7,
	BK_RESP_REPAIR = 1 << 8, /* spare_space and refill_space */
};

struct bk_response {
	enum bk_op op;
	uint8_t version;
	/* True if the request, and so the response, has the v2 frame layout. */
	bool v2;
	unsigned present;
	uint64_t txn_id;
	enum bk_status status; /* BK_OK or the bookie's error code */
	int64_t ledger_id;
	/*
	 * A v2 response repeats the entry id of the request, even if that was
	 * -1 (the last entry).
	 */
	int64_t entry_id;
	/* The returned data, which depends on the operation. For READ it is the
	 * requested entry, and for READ_LAC the last entry. For LIST it is the
	 * encoded list of stored entry ids. For BATCH_READ it is the entries,
	 * each preceded by its size as an i32. For BOOKIE_INFO it is the
	 * request's padding, or the text that BK_INFO_STATE requests. In a
	 * refusal without the operation's message, it names the missing rights. */
	struct bk_bytes body;
	int64_t max_lac;
	int64_t lac_time_ms; /* Unix time of the last LAC update */
	struct bk_bytes lac_body;
	int64_t total_space;
	int64_t free_space;
	/* The bytes that a repair may copy to the bookie in place of another
	 * bookie, and to restore the bookie's own entries. */
	int64_t spare_space, refill_space;
	/* For BK_INFO_TIMES: how long the bookie's recent journal syncs and disk
	 * reads took at least, or 0 if that is unknown. */
	int64_t sync_ns, read_ns;
	/* For BK_INFO_RESERVED: the part of total_space that is neither used nor free. */
	int64_t reserved_space;
	struct bk_bytes auth_plugin;
	struct bk_bytes auth_payload;
	/* The encoded v3 header of the request. The server copies it here,
	 * because some responses must echo it unchanged. */
	struct bk_bytes raw_header;
	int32_t raw_op;
	/* When the connection that carried this response was established
	 * (monotonic ns). The client sets this field; it is not sent on the
	 * wire. */
	int64_t connected_at;
};

/*
 * Decode the payload of one frame, without its length. Return:
 *
 * - BK_OK for a complete message with no trailing bytes.
 * - BK_EBADVERSION for a complete message with an unsupported version (above 2
 *   in a v2 frame, 1 or 2 in a v3 header). The fields are filled in, so that
 *   the error can be sent as the response.
 * - BK_EBADREQ for a v3 frame that lacks the message for its operation.
 * - BK_EPROTO for malformed data, an unknown operation or trailing bytes. The
 *   connection must then be closed.
 */
enum bk_status bk_request_decode(const uint8_t *payload, size_t len,
    struct bk_request *req);
enum bk_status bk_response_decode(const uint8_t *payload, size_t len,
    struct bk_response *resp);

/* Append a complete frame, including its length, to out. Return 0, or -1 with
 * errno set to ENOMEM, EMSGSIZE (larger than the highest configurable frame
 * limit) or EINVAL (the protocol version lacks this operation). A v2 response
 * with the status BK_EUNKNOWNSTATE is encoded as BK_EIO. */
int bk_request_encode(const struct bk_request *req, struct bk_buf *out);
int bk_response_encode(const struct bk_response *resp, struct bk_buf *out);

/* Append a read response without its entry body, which the caller must send
 * next. This avoids copying the body. In v3, fields that normally follow the
 * body, such as maxLAC, are written before it; protobuf allows any field
 * order. */
int bk_read_response_head(const struct bk_response *resp, struct bk_buf *out);

/* Initialize a response with status and the fields that echo the request. */
void bk_response_to(const struct bk_request *req, enum bk_status status,
    struct bk_response *resp);

/* Builds the availability list of a LIST response: the entry ids that a bookie
 * stores for a ledger. Add ranges of ids in ascending order.
 * bk_availability_init() and bk_availability_add() return -1 when out of
 * memory. */
struct bk_availability {
	struct bk_buf buf;
	/* The first entry id of the range that is not yet encoded, or -1 if
	 * there is none. */
	int64_t first;
	int64_t last;
	uint32_t groups;
};
int bk_availability_init(struct bk_availability *a);
int bk_availability_add(struct bk_availability *a, int64_t first, int64_t last);
/* Return the encoded list, which is valid until bk_availability_fini(). */
struct bk_bytes bk_availability_finish(struct bk_availability *a);
void bk_availability_fini(struct bk_availability *a);
/* Decode an availability list and call fn for each range of ids, in ascending
 * order and without overlap. Return -1 if the list is malformed; fn may have
 * been called for earlier ranges. */
int bk_availability_read(struct bk_bytes bytes,
    void (*fn)(void *arg, int64_t first, int64_t count), void *arg);

#endif
