/*
 * meta_gate_impl.h - the state of the backend that sends its calls to a gate.
 *
 * meta_gate.c sends the calls and completes them. gate_session.c keeps a
 * connection and its session.
 *
 * Writes are sent only after a WELCOME, whose ticket the client presents on its next
 * connection. That gate stops the writes of all earlier connections before it responds, so
 * no write can take effect after a later read.
 */
#ifndef BK_META_GATE_IMPL_H
#define BK_META_GATE_IMPL_H

#include "loop/conn/dialer.h"
#include "meta/gate/gate_hosts.h"
#include "meta/gate/gate_wire.h"
#include "meta/store/meta_queue.h"
#include "meta/store/watch_table.h"

struct meta_gate {
	struct bk_meta_queue q;
	/* The calls on the connection, in order. A call with `result_final` was not
	 * sent, and only waits for its predecessors. */
	struct bk_meta_calls sent;
	struct bk_watches watches;
	/* The refusal that was logged last, and when it may be logged again. */
	char refusal[512];
	int64_t refusal_due;

	struct bk_dialer dialer;
	struct bk_buf input; /* The frames that are not processed yet. */
	struct bk_timer *tick;
	struct bk_gate_hosts hosts;
	char host[300];  /* The gate of the current attempt. */
	bool is_welcome; /* The connection has a session. */
	int64_t heard;   /* When the gate last sent anything. */
	int64_t spoke;   /* When this client last sent a frame. */
	int64_t dialed;  /* When the current attempt began. */
	int64_t attempt_timeout;
	size_t attempts; /* The attempts since the last WELCOME. */
	/* The gates that ran during those attempts, with one bit for each. */
	uint64_t running;
	int64_t handshake; /* How long the latest of them took to answer. */
	/* The time that is added to the deadlines while ZooKeeper may elect a leader. */
	int64_t election_grace;
	/* When to give up the first connection. It is BK_FOREVER afterwards. */
	int64_t connect_deadline;
	/* Why the latest connection or attempt has failed. */
	enum bk_status cause;
	char reason[1000];
	int64_t log_due; /* When `reason` may be logged again. */
	bool has_failed; /* The failure is permanent. */

	uint64_t session; /* 0 before the first one. */
	int64_t timeout;
	int64_t lease_end; /* When the gate may end the session, or 0. */
	/* When the session has certainly ended, unless it was resumed. */
	int64_t ticket_end;
	/* A gate may still hold a write of this session. */
	bool has_lost_write;
	uint8_t ticket[BK_GATE_TICKET_MAX];
	size_t ticket_len;
	char instance[64];
};

/* Functions in meta_gate.c. Their callers have called bk_meta_enter(). */

/* Send the queued calls that the connection's state permits. */
void bk_gate_send_calls(struct meta_gate *m);
/* Complete the oldest call with a REPLY. Return false if none is pending. */
bool bk_gate_complete(struct meta_gate *m, const struct bk_gate_frame *f);
/* Complete the calls at the head of `sent` that were not sent. */
void bk_gate_finish_settled(struct meta_gate *m);
/* Queue the calls of a lost connection again. Its writes fail with BK_ESTORE. */
void bk_gate_recall(struct meta_gate *m);
/* Make the queued writes fail with BK_ESESSION, in their turn. */
void bk_gate_void_writes(struct meta_gate *m);
/* Fail the queued calls whose deadline is not after `now`. */
void bk_gate_expire_calls(struct meta_gate *m, int64_t now,
    enum bk_status status);
/* Run the callbacks of the watches that have fired. */
void bk_gate_deliver_events(struct meta_gate *m);

/* Functions in gate_session.c. */

/* Begin to connect. Return BK_OK or BK_ENOMEM. */
enum bk_status bk_gate_start(struct meta_gate *m, const char *hosts,
    const struct bk_meta_config *config);
/* End the session, and stop connecting. */
void bk_gate_stop(struct meta_gate *m);
/* Queue a frame on the connection, which ends if there is no memory. */
void bk_gate_send(struct meta_gate *m, const struct bk_gate_frame *f);

#endif
