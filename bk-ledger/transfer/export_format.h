/*
 * export_format.h - the file format of "bk-ledger export"; see bk-disk(5).
 *
 * A file holds the settings of a named log, and then each ledger's metadata
 * followed by its entries. Ledgers keep their boundaries and entry ids, because
 * encryption and the positions of shippers depend on them. No function here
 * does I/O.
 */
#ifndef LEDGER_EXPORT_FORMAT_H
#define LEDGER_EXPORT_FORMAT_H

#include "client/core/runs.h"
#include "meta/chain/chain.h"

/* The most entries in a run, which is a series with the same timestamp. */
#define EXPORT_RUN_MAX 1024

/* Set `out` and `has_gaps`, and zero the other members. */
struct export_encoder {
	struct bk_buf *out; /* Complete records are appended here. */
	bool has_gaps; /* True if bk_ledger_has_gaps() holds for any ledger. */
	bool puts_lengths; /* True if it holds for the current one. */
	uint64_t length;   /* The length of that ledger so far. */
	uint32_t checksum;
	struct bk_buf body; /* The record that is being built. */
	int64_t next_entry, time_ms;
	size_t run_count, run_at; /* The last run, and where its count is. */
};

/* Call these in the order of the file. They return 0, or -1 if out of memory.
 * `entries` is the total, for the display of progress. A ledger's metadata must
 * be closed, and only its lost entries may be left out. */
int export_put_log(struct export_encoder *e, const struct bk_chain *chain,
    int64_t entries);
int export_put_ledger(struct export_encoder *e, uint64_t position,
    int64_t ledger_id, const struct bk_ledger_meta *m);
int export_put_entry(struct export_encoder *e, int64_t entry_id,
    int64_t time_ms, int64_t length, struct bk_bytes payload);
int export_put_end(struct export_encoder *e);
void export_encoder_fini(struct export_encoder *e);

enum export_item {
	EXPORT_MORE, /* Append more input, and call again. */
	EXPORT_LOG,
	EXPORT_LEDGER,
	EXPORT_RUN,
	EXPORT_END,
	EXPORT_INVALID, /* The input is damaged or is not an export. */
	EXPORT_NEWER,   /* The format is too new. */
	EXPORT_NO_MEMORY,
};

/* Zero the struct to initialize it. */
struct export_decoder {
	/* The caller appends to this buffer, but only after EXPORT_MORE. */
	struct bk_buf input;
	int64_t offset;  /* Where the current record starts in the file. */
	const char *why; /* Set with EXPORT_INVALID. */

	/* Set by EXPORT_LOG. */
	bool has_gaps;
	struct bk_chain chain;
	int64_t entries;
	/* Set by EXPORT_LEDGER. */
	uint64_t position;
	int64_t ledger_id;
	struct bk_ledger_meta meta;
	/* Set by EXPORT_RUN. The payloads point into `input`. */
	int64_t first_entry, time_ms;
	/* The ledger's length after the first entry, or -1 without gaps. */
	int64_t length;
	struct bk_bytes payloads[EXPORT_RUN_MAX];
	size_t npayloads;

	/* The remaining members are private. */
	enum export_item last;
	uint32_t checksum;
	size_t record_size;
	struct bk_cursor runs;
	int64_t next_entry;
	struct bk_runs lost;
};

/* Decode the next item. The items are valid and in order: the log, then ledgers
 * with all their entries that are not lost, then the end. Do not call this again
 * after EXPORT_END or an error. */
enum export_item export_decode(struct export_decoder *d);
/* Return the number of input bytes after the current record. */
size_t export_unread(const struct export_decoder *d);
void export_decoder_fini(struct export_decoder *d);

#endif
