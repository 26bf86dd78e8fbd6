/* lmdb_lock.h - examines the writer lock of an embedded store that is not open. */
#ifndef BK_LMDB_LOCK_H
#define BK_LMDB_LOCK_H

/* Return a process that holds or awaits the writer lock of the store in `dir`, or 0.
 * The caller must not hold that lock, because this function would release it. */
long bk_lmdb_find_writer(const char *dir);

#endif
