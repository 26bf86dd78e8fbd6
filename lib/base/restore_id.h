/*
 * restore_id.h - the number that tells apart the histories of a region's message ids.
 *
 * A region assigns ids from 1 when it is new, and assigns ids again after a restore. Each
 * time, it therefore chooses a random restore id, which its hubs store in each new message.
 * The id's size tells which event it was. A region may have the id 0 until its first restore.
 */
#ifndef BK_RESTORE_ID_H
#define BK_RESTORE_ID_H

#include <stdint.h>

/* A new region's id is below this limit, so its varint takes at most 4 bytes. A longer one
 * would keep the messages of most linked regions from being packed; see message_template. */
#define BK_RESTORE_ID_NEW_END (UINT64_C(1) << 28)
#define BK_RESTORE_ID_END (UINT64_C(1) << 48)

static inline bool
bk_restore_id_is_new(uint64_t id)
{
	return (id != 0 && id < BK_RESTORE_ID_NEW_END);
}

static inline bool
bk_restore_id_is_restored(uint64_t id)
{
	return (id >= BK_RESTORE_ID_NEW_END);
}

#endif
