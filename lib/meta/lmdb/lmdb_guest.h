/*
 * lmdb_guest.h - the sessions that a gate keeps for its clients.
 *
 * Such a guest session has neither a record nor a file. It is only the owner of
 * ephemeral nodes. Its id contains that of the gate's own session, the host, so
 * whatever ends the host also deletes the nodes of its guests. For
 * BK_META_CALL_END_GUEST, the id 0 stands for all guests.
 */
#ifndef BK_LMDB_GUEST_H
#define BK_LMDB_GUEST_H

#include <stdint.h>

/* Return the id of a guest. Other sessions are numbered from 1. */
static inline uint64_t
bk_lmdb_guest_id(uint64_t host, uint32_t serial)
{
	return (UINT64_C(1) << 62 | host << 32 | serial);
}

#endif
