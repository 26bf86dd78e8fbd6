/*
 * batch_map.h - locates the intact batches of a ledger in a damaged file of a backup.
 *
 * A checksum does not prove that a batch belongs to the file, because an entry may itself
 * contain a backup file, even one with the same ledger id. The map therefore judges whole
 * runs, which are series of batches whose sizes lead from one to the next. A run inside an
 * entry cannot leave the batch that holds the entry.
 *
 * A run certainly belongs to the file if it starts the file, ends both the file and the
 * ledger, or is longer than any batch. Any other run is given up in these cases:
 *
 * - It lies within a damaged batch whose header is readable.
 * - Its entry ids, ledger lengths or times contradict the ledger's metadata or another run.
 * - It could be a part of the same embedded file as a run with such a contradiction.
 */
#ifndef LEDGER_BATCH_MAP_H
#define LEDGER_BATCH_MAP_H

#include "env/env.h"
#include "meta/codec/ledger_meta.h"
#include "wire/bookie/batch.h"
#include "wire/bookie/bookie_msg.h"

#include <stdio.h>
#include <sys/types.h>

/* The offset of a file's first batch, and the size of the largest batch. */
#define FIRST_BATCH 12
#define BATCH_MAX ((size_t)BK_ENTRY_MAX + BK_BATCH_OVERHEAD_MAX)

/* The caller sets the first three members, and zeroes the others. */
struct batch_map {
	struct bk_env *env;
	int64_t ledger_id;
	const struct bk_ledger_meta *meta;

	off_t *offsets; /* The file's own intact batches, in ascending order. */
	size_t n;
	size_t passed; /* No offset before this index can be the next batch. */
	off_t end;     /* The size of the file, or 0 if it has not been read. */
};

/* Return whether a file system reports a bad sector or a wrong checksum with this errno. */
bool batch_map_is_damage(int error);
/* Return the offset of the batch that follows the damaged one at `damaged`, or the size of
 * the file if there is none, or -1 with errno. Only the first call reads the file, and it
 * blocks. The offsets of later calls must ascend. */
off_t batch_map_next(struct batch_map *m, FILE *file, off_t damaged);
void batch_map_fini(struct batch_map *m);

#endif
