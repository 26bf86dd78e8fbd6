/*
 * lmdb_guard.h - LMDB has no checksums, and may crash on a damaged store. A
 * program that crashes in there says what it was reading, and ends with the
 * exit status of damage (74) instead of a signal. Private to lib/meta.
 */
#ifndef BK_LMDB_GUARD_H
#define BK_LMDB_GUARD_H

/* This thread reads or writes the store in this directory from now on; kept by
 * reference. NULL: no more. */
void bk_lmdb_guard(const char *dir);

#endif
