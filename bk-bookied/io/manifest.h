/*
 * manifest.h - the durable list of the journal segments and entry logs that
 * must exist; see bk-disk(5).
 *
 * A file is added to the list after the file is durable and before anything
 * depends on it. A file is removed from the list before it is deleted or
 * renamed. A crash can therefore leave an unlisted file, but never a listed
 * file that is missing.
 *
 * Any thread may call these functions. Unless stated otherwise, they sync their
 * change and return 0, or -1 with errno set. A NULL manifest is empty and
 * ignores changes. A bookie runs with a NULL manifest if its disk is too full
 * to create one.
 */
#ifndef BOOKIE_MANIFEST_H
#define BOOKIE_MANIFEST_H

#include <stddef.h>
#include <stdint.h>

struct manifest;

enum manifest_kind { MANIFEST_FREE, MANIFEST_SEGMENT, MANIFEST_LOG };

struct manifest_file {
	enum manifest_kind kind;
	/* The file is partly unreadable and must not be deleted. */
	bool is_damaged;
	/* The file's directory, as an index into the list of journal
	 * directories (for a segment) or data directories (for a log). */
	uint16_t dir;
	/* The number in the file's name: the epoch of a journal segment, or the
	 * number of an entry log. */
	uint64_t number;
	uint32_t size;
	/* For an entry log, the random initial value of its checksums. For a
	 * journal segment, its fingerprint, or 0 if none was recorded.
	 * A different value reveals that the file was replaced. */
	uint32_t seed;
	/* For a journal segment, the offset of its last synced batch. Startup
	 * checks that this batch still exists. */
	uint32_t last_batch;
	/* Index of this record in the manifest file, or 0 if it has none
	 * yet. */
	uint32_t slot;
	/* Number of times this record was written. The slot has room for two
	 * versions of the record, and this count selects the version that the
	 * next write overwrites. */
	uint32_t sequence;
};

/* Read dir's manifest. Return NULL with errno ENOENT, EBADMSG if it is
 * damaged, ENOTSUP if its version is newer, or a system error. */
struct manifest *manifest_open(const char *dir);
/* Create an empty manifest in dir. Return NULL with errno set on failure. */
struct manifest *manifest_create(const char *dir, bool limbo);
void manifest_close(struct manifest *m);

/* Return whether the manifest's file in `dir` has been deleted, replaced,
 * truncated or overwritten by an older copy. manifest_restore() then writes it
 * again from memory. */
bool manifest_is_lost(struct manifest *m, const char *dir);
int manifest_restore(struct manifest *m, const char *dir);

/* Advance *f, which is zeroed at first, to the next listed file. Return false
 * at the end of the list. */
bool manifest_next(struct manifest *m, struct manifest_file *f);
/* Add or replace the record of a file, and set f->slot. */
int manifest_put(struct manifest *m, struct manifest_file *f);
/* Like manifest_put(), but the change is durable only after manifest_sync(). */
int manifest_stage(struct manifest *m, struct manifest_file *f);
int manifest_sync(struct manifest *m);
/* Remove the record of a file, if there is one. This needs no disk space. */
int manifest_remove(struct manifest *m, enum manifest_kind kind,
    uint64_t number);
/* Record in the manifest that the journal batch at `offset` in segment `f` is
 * synced. `f` must already be in the manifest. This call delays the response to
 * every add, so to stay fast it neither locks nor syncs the manifest. */
int manifest_note_batch(struct manifest *m, const struct manifest_file *f,
    uint64_t offset);

/* Get and set the generation, a number that grows with each run. The
 * metadata store keeps a copy. If the manifest has a lower value than that
 * copy, the directories were restored from an old backup. */
uint64_t manifest_generation(struct manifest *m);
int manifest_set_generation(struct manifest *m, uint64_t generation);
/* Get and set the flag that puts all ledgers in limbo (marks them as possibly
 * incomplete) at the next start. The flag is set when data loss is discovered,
 * and cleared once a flush has stored the ledgers' limbo state. */
bool manifest_limbo(struct manifest *m);
int manifest_set_limbo(struct manifest *m, bool limbo);

#endif
