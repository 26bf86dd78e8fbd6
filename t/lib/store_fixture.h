/*
 * store_fixture.h - ledger storage in a temporary directory, with functions
 * that run the event loop until their operation completes. A setup failure ends
 * the test.
 */
#ifndef STORE_FIXTURE_H
#define STORE_FIXTURE_H

#include "bk-bookied/store/store.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ST_PATH 128
#define ST_DIRS 4

struct store_fixture {
	struct bk_loop *loop;
	struct store *store;        /* NULL while closed. */
	struct store_config config; /* May be changed before st_open(). */
	char root[ST_PATH];
	char paths[ST_DIRS][ST_PATH];
	const char *journal_dirs[1];
	const char *ledger_dirs[ST_DIRS - 1];
	/* The result of the last journal replay. */
	struct store_replay replay;
	const char *why;
	/* What the storage's event callbacks have reported so far. */
	uint64_t synced;
	bool has_capacity;
	bool has_failed;
	bool is_readonly;
	unsigned nmodes;
	int64_t
	    ledger_changed; /* Ledger id of the last ledger_changed() event. */
	bool moved_fenced, moved_deleted;
};

/* Create one journal directory and nledger_dirs data directories. */
void st_init(struct store_fixture *f, size_t nledger_dirs);
/* Close the storage if it is open, and remove all directories. */
void st_fini(struct store_fixture *f);
enum bk_status st_open(struct store_fixture *f);
void st_close(struct store_fixture *f);
/* Close and reopen the storage. A failure ends the test. */
void st_reopen(struct store_fixture *f);

/* Run the loop until position is durable. Return false if the storage fails or
 * 30 seconds pass. */
bool st_wait(struct store_fixture *f, uint64_t position);
/* Run the loop for ns nanoseconds. */
void st_run_for(struct store_fixture *f, int64_t ns);

/* Write a test entry to out and return its size. It has a 32-byte header, no
 * digest, and len bytes derived from the ids and the seed. */
size_t st_entry(uint8_t *out, int64_t ledger_id, int64_t entry_id, int64_t lac,
    size_t len, unsigned seed);
/* Return whether bytes is the entry that st_entry() creates, ignoring the
 * LAC. */
bool st_is_entry(struct bk_bytes bytes, int64_t ledger_id, int64_t entry_id,
    size_t len, unsigned seed);

/* The default master key of all test ledgers. */
extern const struct bk_bytes st_key;

/* Add a 100-byte entry with seed 0 and LAC entry_id - 1, and wait for the
 * sync. */
enum bk_status st_add(struct store_fixture *f, int64_t ledger_id,
    int64_t entry_id);
enum bk_status st_recovery_add(struct store_fixture *f, int64_t ledger_id,
    int64_t entry_id);
enum bk_status st_add_as(struct store_fixture *f, struct store_add *add,
    int64_t ledger_id, int64_t entry_id, size_t len, unsigned seed);
enum bk_status st_fence(struct store_fixture *f, int64_t ledger_id);
/* Read an entry and wait for the result, which the caller must release. */
struct store_entry st_read(struct store_fixture *f, int64_t ledger_id,
    int64_t entry_id);
/* Read an entry and compare it with what st_add() writes. Return the status of
 * the read, or BK_EDIGEST if the contents differ. */
enum bk_status st_check(struct store_fixture *f, int64_t ledger_id,
    int64_t entry_id);
/* Return a ledger's entry ids as "0-3 5 8-9", or the name of an error such as
 * "ENOLEDGER". The buffer is static. */
const char *st_list(struct store_fixture *f, int64_t ledger_id);

/* Request a compaction and wait for it. Return whether it finished. */
bool st_compact(struct store_fixture *f);
/* Add entries first to last of a ledger, and wait only for the last sync. */
void st_add_run(struct store_fixture *f, int64_t ledger_id, int64_t first,
    int64_t last);
/* Return the first id in the range that fails st_check(), or last + 1. */
int64_t st_check_run(struct store_fixture *f, int64_t ledger_id, int64_t first,
    int64_t last);

/*
 * st_save() copies the directories of the closed storage, adding the suffix
 * ST_KEPT. st_restore() copies them back.
 */
#define ST_KEPT "-kept"
void st_save(const struct store_fixture *f);
void st_restore(const struct store_fixture *f);

/* Count the files in the data directories whose names end in suffix. */
size_t st_files(const struct store_fixture *f, const char *suffix);
/*
 * st_damage() corrupts the byte at `offset` in a file, and st_remove() removes
 * a file. The file is the i-th, in name order, of the data files whose names
 * end in `suffix`. A negative offset counts from the end of the file.
 */
bool st_damage(const struct store_fixture *f, const char *suffix, size_t i,
    long offset);
bool st_remove(const struct store_fixture *f, const char *suffix, size_t i);

#endif
