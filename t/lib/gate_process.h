/*
 * gate_process.h - runs a real gate as a child of the test, on the loopback interface.
 * Any failure ends the test.
 */
#ifndef T_GATE_PROCESS_H
#define T_GATE_PROCESS_H

#include "crypto/trust.h"

#include <sys/types.h>

struct gate_process {
	char dir[200];
	char store[220]; /* The URI of the store. */
	char uri[40];    /* The URI of the gate. */
	int port;
	pid_t pid;
};

/* Create the store in a new directory, and start the gate. It accepts the key "full",
 * which has all rights, and the key "limited" with `rights`. */
void gate_process_init(struct gate_process *g, const char *rights);
/* Do the same with a new cluster in the ZooKeeper at "HOST:PORT". */
void gate_process_init_zookeeper(struct gate_process *g, const char *rights,
    const char *address);
/* Start a second gate with the store and the keys of `first`. */
void gate_process_add(struct gate_process *g, const struct gate_process *first);
/* Start the gate again, and wait until it is ready. */
void gate_process_start(struct gate_process *g);
/* Send a signal, and wait for the gate to exit. */
void gate_process_stop(struct gate_process *g, int signo);
/* Stop the gate, and remove its directory. */
void gate_process_fini(struct gate_process *g);
/* Load a key of the latest gate, also in a child process. The caller closes it. */
struct bk_trust *gate_process_trust(const char *key);

#endif
