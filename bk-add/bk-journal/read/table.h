/*
 * table.h - reads the stamps in the table of all entries of one journal file.
 *
 * A power cut can damage the indexes of a file that is being written, and journalctl
 * then omits entries from every search without failing. Plain journalctl uses no index,
 * but only this table. systemd documents it in "Journal File Format", as the chain of
 * entry arrays that starts in the header. The fields of entries are left to journalctl.
 */
#ifndef ADD_JOURNAL_TABLE_H
#define ADD_JOURNAL_TABLE_H

#include "bk-add/bk-journal/stamp.h"

#define TABLE_HEADER_SIZE 208
/* Each array is at least twice as long as the previous one. */
#define TABLE_ARRAYS 64

struct table {
	int fd;
	uint8_t header[TABLE_HEADER_SIZE];
	char file_id[ID_SIZE];
	int64_t size;
	/* True if journald has synced the file and will never change it. */
	bool is_archived;
	bool is_synced; /* True if no write has followed the last sync. */
	uint64_t n;     /* The number of rows. */

	/* The remaining members are private. */
	size_t row_size, narrays;
	struct table_array {
		uint64_t offset, n;
	} arrays[TABLE_ARRAYS];
};

/* Return 0, ENOTSUP if the format is unknown, or another errno. */
int table_open(struct table *t, const char *path);
void table_close(struct table *t);
/* Return false if the entry of this row is damaged. */
bool table_get(const struct table *t, uint64_t row, struct stamp *entry);
/* Get the first intact entry from `row` on, and return its row, or else `end`. */
uint64_t table_next(const struct table *t, uint64_t row, uint64_t end,
    struct stamp *entry);

typedef bool table_test(const struct stamp *entry, const struct stamp *key);
/* Pass over the intact entries from `row` to `end` for which passes() is true, which
 * must precede all others. Return the row after the last of them, or else `row`. */
uint64_t table_skip(const struct table *t, uint64_t row, uint64_t end,
    table_test *passes, const struct stamp *key);

#endif
