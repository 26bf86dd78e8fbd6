/*
 * lmdb_guard.h - turn a crash inside LMDB into a diagnostic.
 *
 * LMDB has no checksums and may crash on a corrupt store. If it does, the
 * program names the store and exits with status 74 (EX_IOERR) instead of dying
 * from the signal.
 */
#ifndef BK_LMDB_GUARD_H
#define BK_LMDB_GUARD_H

/* Install the signal handlers. This affects the whole process, so only programs
 * call it. */
void bk_lmdb_guard_install(void);
/* Reports a crash without accessing the store, and returns the exit status. */
typedef int bk_lmdb_crash_fn(void *arg, const char *reason);
/* Call `fn` instead of logging a crash. NULL restores the default. */
void bk_lmdb_guard_report_to(bk_lmdb_crash_fn *fn, void *arg);
/* Declare that this thread is accessing the store in `dir`, so that a crash is
 * reported as corruption of that store. Pass NULL when the access ends. The
 * string is not copied. */
void bk_lmdb_guard(const char *dir);

#endif
