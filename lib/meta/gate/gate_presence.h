/*
 * gate_presence.h - the file in an embedded store's directory that its gate keeps locked.
 *
 * A store has only one gate, because a second one could not stop the writes that the first
 * still holds. The file contains the gate's address, and stays when the gate exits.
 */
#ifndef BK_GATE_PRESENCE_H
#define BK_GATE_PRESENCE_H

#include <stddef.h>

#define BK_GATE_FILE "gate"

/* Lock the file and write the address. Return a descriptor that holds the lock, or -1
 * with errno, which is EAGAIN if another gate runs. */
int bk_gate_presence_lock(const char *dir, const char *address);

enum bk_gate_presence { BK_GATE_NONE, BK_GATE_STOPPED, BK_GATE_RUNNING };
/* Return whether the store has a gate, and copy its latest address. */
enum bk_gate_presence bk_gate_presence_find(const char *dir, char *address,
    size_t size);

#endif
