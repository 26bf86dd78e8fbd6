/*
 * admission.h - limits the waiting connections that use the metadata store.
 *
 * inetd starts a process for each sender, and these accumulate during an outage. The
 * embedded store admits 126 readers, and ZooKeeper by default 60 clients of one machine.
 * Without a limit, the senders would lock out the bookies that they are waiting for.
 */
#ifndef ADD_ADMISSION_H
#define ADD_ADMISSION_H

#include "bk-add/writer/append/waiting.h"

/* With --wait and a socket as standard input, block until only a few such processes on
 * this machine use the same log, or until the wait's time limit. */
void admission_wait(struct waiting *w);

#endif
