/* gate_probe.h - asks gates about their own ZooKeeper servers, without a session. */
#ifndef LEDGER_GATE_PROBE_H
#define LEDGER_GATE_PROBE_H

#include "meta/gate/gate_wire.h"

struct gate_state {
	char name[300]; /* "HOST:PORT" or "unix:/PATH" */
	enum {
		GATE_DOWN, /* Nothing is known about its ZooKeeper. */
		GATE_DENIES, /* The gate works, but this key may not monitor it. */
		GATE_REPORTS,
	} condition;
	/* How far the probe got. Any response counts, even one that refuses this key. */
	enum { GATE_SILENT, GATE_UNREACHABLE, GATE_RESPONDED } contact;
	/* Why there is no report, or why the gate's ZooKeeper fails. */
	char why[280];
	/* The contents of the report. */
	enum bk_gate_store store;
	struct bk_zk_digests digests;
	struct bk_store_disk disk;
	char servers[1024];
};

/* Probe the gates in `hosts`, a list as in struct bk_cluster_uri, in parallel. This blocks.
 * Store their states in *gates, which the caller frees, and their number in *n. */
enum bk_status gate_probe(struct bk_loop *loop, const char *hosts,
    bool wants_session, struct gate_state **gates, size_t *n);
/* Return "leader", "follower", "no-quorum", "stopped", "embedded" or "unreachable". */
const char *gate_role(const struct gate_state *gate);

#endif
