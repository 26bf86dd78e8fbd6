/*
 * lookup.h - finds an entry in the index files and loads its extent.
 *
 * The event loop thread first tries a lookup that uses only the page cache. If
 * the data is not cached, the reader thread repeats the lookup and waits for
 * the disk.
 */
#ifndef BOOKIE_LOOKUP_H
#define BOOKIE_LOOKUP_H

#include "bk-bookied/files/extent.h"
#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stdint.h>

/* A verified extent in memory. Its reference count is not thread-safe. */
struct loaded_extent {
	unsigned refs;
	/* Newer extents may hold newer copies of some of its entries. */
	bool is_overlapped;
	struct index_entry location;
	TAILQ_ENTRY(loaded_extent) by_use; /* Links that cache.c uses. */
	LIST_ENTRY(loaded_extent) chain;
	struct bk_bytes bytes; /* Points to the data[] member below. */
	uint8_t data[];
};

void loaded_extent_unref(struct loaded_extent *x);

/* The parameters of a lookup, and the damage that it encountered. */
struct lookup {
	const struct fileset *set;
	struct logs *logs;
	int64_t ledger_id;
	int64_t entry_id;
	uint32_t min_log; /* Ignore extents in lower-numbered logs. */
	/* If false, the lookup reads only data that is in the page cache. */
	bool may_wait;

	/* True if the lookup met unreadable data; `damage` then holds the range
	 * of affected ledgers. In that case, LOOKUP_ABSENT does not prove that
	 * the entry is absent. */
	bool is_damaged;
	struct index_damage damage;
};

enum lookup_result {
	LOOKUP_FOUND,
	/* The entry was not found. It may still exist if lookup.is_damaged is
	 * true. */
	LOOKUP_ABSENT,
	LOOKUP_WOULD_WAIT,
	LOOKUP_FAILED, /* Out of memory or descriptors; see errno. */
};

/* Look up an entry and log any damage. After LOOKUP_FOUND, the caller owns one
 * reference to the extent *found. */
enum lookup_result lookup_entry(struct lookup *l, struct loaded_extent **found);

/* Read and verify one extent. Return 0, or -1 with errno set to EAGAIN (would
 * block), EBADMSG (damaged), ENOENT (no such log), ESTALE (the log was
 * replaced) or another system error. */
int lookup_load(struct logs *logs, const struct index_entry *location,
    bool may_wait, struct loaded_extent **loaded);
/* Like lookup_load(), but read only the header and table, for extent_id(). */
int lookup_load_table(struct logs *logs, const struct index_entry *location,
    struct loaded_extent **loaded);

/* Return whether newer, intact extents hold all entries of a damaged extent.
 * This may block on the disk. If the damaged extent's entry ids are unreadable,
 * only the entry counts are compared. The result can therefore be wrong, and
 * must not be used to discard data. */
bool lookup_is_repaired(const struct fileset *set, struct logs *logs,
    const struct index_entry *damaged);

/* After reading an extent failed with EBADMSG, check whether its log is
 * truncated or has an invalid header. Return a description of that fault, or
 * NULL if the log has neither. errno is preserved. */
const char *lookup_log_fault(struct logs *logs,
    const struct index_entry *damaged);

/* Return whether the errno value `error` indicates bad data rather than a lack
 * of resources. */
bool lookup_is_damage(int error);

#endif
