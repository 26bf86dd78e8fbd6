/*
 * waiter.h - the record of a shipper that has long been waiting for the writer
 * lock of a named log. It is an ephemeral node beside the nodes of chain.h,
 * which "bk-ledger status" reports.
 */
#ifndef BK_WAITER_H
#define BK_WAITER_H

#include "base/buf.h"

/* The parent of the records, as a suffix for bk_tree_path(). */
#define BK_WAITERS "-bk/waiting"

/* A record is a series of NUL-terminated strings, in this order. It ends after
 * BK_WAITER_OWNER if the process reads a pipe or socket, and would lose that input in a
 * restart. */
enum bk_waiter_field {
	BK_WAITER_LOG,
	BK_WAITER_SELF,      /* The lock owner string of the shipper. */
	BK_WAITER_OWNER,     /* The lock owner string of the log's writer. */
	BK_WAITER_RESERVED,  /* This is written empty, and is not read. */
	BK_WAITER_DIRECTORY, /* The shipper's working directory. */
};

/* The strings may be followed by a command that gives the shipper a log of its own. This
 * byte follows each of its words. A gate checks none of this, so a reader may suggest the
 * command only if the store has no gate. */
#define BK_WAITER_WORD_END '\x1f'

/* Return string number `index` of a record, or NULL if there is none. */
static inline const char *
bk_waiter_field(struct bk_bytes record, size_t index)
{
	for (size_t at = 0; at < record.len; index--) {
		const char *text = (const char *)record.data + at;

		at += strnlen(text, record.len - at) + 1;
		if (index == 0)
			return (at <= record.len ? text : NULL);
	}
	return (NULL);
}

#endif
