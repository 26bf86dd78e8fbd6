/* single_server.h - the condition of an embedded store's gate and disk. */
#ifndef LEDGER_SINGLE_SERVER_H
#define LEDGER_SINGLE_SERVER_H

#include "connect/runtime.h"
#include "meta/store/store_disk.h"

struct single_server {
	enum {
		SINGLE_NO_GATE, /* The store is not embedded, or has never had a gate. */
		SINGLE_GATE_UP,
		SINGLE_GATE_HIDDEN, /* It runs, but this process has no route to it. */
		SINGLE_GATE_HUNG,
		SINGLE_GATE_STOPPED,
	} gate;
	char address[300];
	char why[280]; /* Why the gate has not responded. */
	struct bk_store_disk disk;
};

/* Send a request to the gate, and measure the disk. This blocks for a few seconds if the gate
 * hangs. */
enum bk_status single_server_probe(struct bk_runtime *s,
    struct single_server *server);

#endif
