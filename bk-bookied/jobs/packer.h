/*
 * packer.h - writes entries and entry batches to an entry log as extents.
 *
 * Single entries and small batches of a ledger are merged and compressed. A
 * large batch becomes an extent as it is. Unless a function says otherwise, it
 * returns 0, or -1 with errno set.
 *
 * A packer that recompresses also merges large compressed batches, and compresses
 * harder. It decodes each new batch, and fails with PACKER_MISMATCH unless that
 * yields exactly the entries that it was given.
 */
#ifndef BOOKIE_PACKER_H
#define BOOKIE_PACKER_H

#include "bk-bookied/files/entrylog.h"

#include <errno.h>

/* This errno differs from EBADMSG, because the packer's input is not at fault. */
#define PACKER_MISMATCH EILSEQ

/* To initialize a packer, zero the struct and set `log`, `compresses`,
 * `recompresses`, `written` and `arg`. */
struct packer {
	struct entrylog *log;
	bool compresses, recompresses;
	/* Called for each extent that is written. */
	int (*written)(void *arg, const struct index_entry *location);
	void *arg;

	struct bk_batch_builder builder;
	struct bk_batch_reader reader;
	struct bk_zstd zstd;
	struct bk_buf batch, entry;
	/* How many more random-looking extents are written without an attempt
	 * to compress them. */
	unsigned skips;
	/* Total size of the batches that the packer has built. */
	uint64_t encoded;
	/* For recompression: the buffered entries as they were given, and as
	 * `checker` has decoded them from the new batch. */
	struct bk_buf given, decoded;
	struct bk_batch_reader checker;
};

void packer_fini(struct packer *p);

/* Add an entry in BookKeeper's format. The packer must not recompress. */
int packer_entry(struct packer *p, struct bk_bytes entry, int64_t time_ms);
/* Add all entries of a valid batch. */
int packer_batch(struct packer *p, struct bk_bytes batch);
/* Start to decode an entry batch with p->reader, so that the caller can add
 * selected entries with packer_batch_entry(). A later packer_batch() may
 * overwrite p->reader. */
int packer_open(struct packer *p, struct bk_bytes batch);
int packer_batch_entry(struct packer *p, const struct bk_batch_entry *e);
/* Write the entries that are still buffered. */
int packer_finish(struct packer *p);

#endif
