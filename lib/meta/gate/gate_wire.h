/*
 * gate_wire.h - the frames between a client and a gate, as bk-wire(7) describes
 * them. The functions do no I/O.
 */
#ifndef BK_GATE_WIRE_H
#define BK_GATE_WIRE_H

#include "meta/store/meta_call.h"
#include "meta/store/store_disk.h"
#include "meta/store/watch_table.h"
#include "meta/zk/zk_probe.h"
#include "wire/core/envelope.h"

#define BK_GATE_PORT "3180"
#define BK_GATE_VERSION 1
/* The size limits of a frame to and from a gate. */
#define BK_GATE_REQUEST_MAX (BK_NODE_MAX + 4096)
#define BK_GATE_RESPONSE_MAX ((size_t)256 << 20)
#define BK_GATE_TICKET_MAX 256

enum bk_gate_type {
	BK_GATE_HANDSHAKE = 1,
	BK_GATE_HELLO,
	BK_GATE_WELCOME,
	BK_GATE_CALL,
	BK_GATE_REPLY,
	BK_GATE_EVENT,
	BK_GATE_HEARTBEAT,
	BK_GATE_BYE,
	BK_GATE_ERROR,
	BK_GATE_PROBE,
	BK_GATE_REPORT,
};

/* The condition of the metadata store behind a gate. */
enum bk_gate_store {
	BK_GATE_EMBEDDED,
	BK_GATE_ZK_SERVING,
	BK_GATE_ZK_NO_QUORUM, /* ZooKeeper says that it is not serving. */
	BK_GATE_ZK_STOPPED,   /* Its client port refuses connections. */
	BK_GATE_ZK_FAILING,   /* It fails in any other way, such as silence. */
};

/* One frame. The comments name the types that have each member. The pointers of
 * a decoded frame point into its bytes. */
struct bk_gate_frame {
	enum bk_gate_type type;
	/* HELLO, WELCOME, PROBE and REPORT. */
	uint16_t version;
	/* HELLO and WELCOME. The ticket proves the right to resume a session. It is
	 * empty in a client's first HELLO. */
	uint32_t timeout_ms;
	struct bk_bytes ticket;
	/* WELCOME. */
	uint64_t session;
	const char *instance; /* The cluster's instance id, or "". */
	bool is_embedded;
	bool is_loading; /* See BK_META_LOADING. */
	bool is_append_only;
	uint32_t nbookies;
	const char *keep_time, *keep_size; /* See struct bk_meta. */
	/* The server's settings for new ledgers. Each is 0 if it is not set. */
	uint32_t ensemble, write_quorum, ack_quorum;
	/* WELCOME and REPORT. The cluster's gates, separated by commas, or "". */
	const char *servers;
	/* REPORT. A PROBE has only `digests.wants_session`. */
	enum bk_gate_store store;
	struct bk_zk_digests digests;
	struct bk_store_disk disk; /* That of an embedded store. */
	/* CALL. A decoded call is valid, and has bk_gate_wants_watch() as its watch
	 * if it sets one. */
	struct bk_meta_call *call;
	/* REPLY and ERROR. `why` explains a refusal, or is "". A REPORT also has `why`, which
	 * explains a failure of ZooKeeper. */
	enum bk_status status;
	const char *why;
	/* REPLY. */
	struct bk_meta_reply reply;
	/* EVENT. */
	enum bk_watch_event event;
	const char *path;

	void *memory; /* The array of a decoded reply's children. */
};

/* A watch callback that does nothing. */
bk_watch_cb bk_gate_wants_watch;
/* Return whether a call with this result has set a watch, and of which kind. */
bool bk_gate_sets_watch(const struct bk_meta_call *call, enum bk_status status,
    enum bk_watch_kind *kind);

/* Append a frame with its length prefix. Return 0, or -1 when out of memory, in
 * which case `out` is unchanged. */
int bk_gate_encode(const struct bk_gate_frame *f, struct bk_buf *out);
/* Decode a frame without its prefix. Return BK_OK, BK_EPROTO or BK_ENOMEM. Call
 * bk_gate_frame_fini() afterwards, which frees f->call unless it is set to NULL. */
enum bk_status bk_gate_decode(struct bk_bytes bytes, struct bk_gate_frame *f);
void bk_gate_frame_fini(struct bk_gate_frame *f);

/* Carries the encryption handshake in HANDSHAKE frames. */
extern const struct bk_envelope bk_gate_envelope;

#endif
