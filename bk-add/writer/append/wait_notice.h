/* wait_notice.h - tells "bk-ledger status" that a shipper or receiver cannot get its log. */
#ifndef ADD_WAIT_NOTICE_H
#define ADD_WAIT_NOTICE_H

#include "bk-add/writer/conf/options.h"
#include "client/name/lock/lock_probe.h"
#include "connect/runtime.h"

/* The members are private. Initialize the struct to zero. */
struct wait_notice {
	char owner[128]; /* The lock owner that the shipper waits for. */
	int64_t since; /* Monotonic time at which that owner was first seen. */
	int64_t chain_id;
	uint64_t session; /* The session that created the record, or 0. */
};

/* Call this each time that `probe` finds the lock taken. The notice appears
 * once the same writer has kept the lock for longer than a handover takes. A run
 * that is meant to end gets it only if input is waiting in a pipe or socket. */
void wait_notice_update(struct wait_notice *n, struct bk_runtime *s,
    const struct options *o, const struct bk_lock_probe *probe);
/* Withdraw the notice, if there is one. */
void wait_notice_clear(struct wait_notice *n, struct bk_runtime *s);

#endif
