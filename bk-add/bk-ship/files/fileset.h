/*
 * fileset.h - the files that bk-ship ships: one file, or those that match
 * a selection and are not rotated versions of another.
 */
#ifndef ADD_FILESET_H
#define ADD_FILESET_H

#include "bk-add/bk-ship/files/shipper.h"

struct fileset;

/* Find and open the files. This needs no runtime. Return NULL if out of
 * memory. */
struct fileset *fileset_new(struct shipping *all);
void fileset_free(struct fileset *set);

/* Record that the log `name` exists. Call this for all logs before the first
 * fileset_advance(). */
void fileset_note_log(struct fileset *set, const char *name);
/* The first run of a pattern is the creation of its oldest log. If that time is
 * needed, pass the Unix time in nanoseconds at which each log of the pattern was
 * created to fileset_note_run(). fileset_each_log() selects those from `names`. */
bool fileset_needs_first_run(struct fileset *set);
void fileset_each_log(struct fileset *set, const char *const *names, size_t n,
    void (*each)(void *arg, const char *name), void *arg);
void fileset_note_run(struct fileset *set, int64_t time);
/* Call each() for all known logs. `is_used` is true if a matching file needs the log. */
void fileset_walk_logs(struct fileset *set,
    void (*each)(void *arg, const char *name, bool is_used), void *arg);
/* Return a glob(7) pattern, from malloc(), for the logs of `s` whose names were not
 * shortened. If `s` is NULL, cover all selections. Return NULL if the format yields no
 * valid name. */
char *fileset_log_glob(const struct fileset *set, const struct selection *s);
/* Record that the log `name` stores the file with this origin, or the one that holds `g`
 * unless that is NULL. */
void fileset_note_origin(struct fileset *set, const char *name,
    const struct origin *origin, const struct progress *g);
/* The log `name` has no file in this run, and has the position `p` under `key`. If one of its
 * files has moved to a path of this run, add its source and return true. */
bool fileset_add_former(struct fileset *set, const char *name,
    const struct origin *origin, const char *key, const struct position *p);
/* Add the source of such a log if it is an unfinished named file; see unfinished.h. */
void fileset_add_unfinished(struct fileset *set, const char *name,
    const struct origin *origin, const char *key, const struct position *p);
/* Add the sources that have rotated files and a log, but no file at present. Report the
 * operands that still have no file. Only the first call has an effect. */
void fileset_add_absent(struct fileset *set);
/* Return whether several files have the log `name`. Pass the keys of its positions to
 * fileset_note_key() then, before the first fileset_advance(). */
bool fileset_has_clash(struct fileset *set, const char *name);
void fileset_note_key(struct fileset *set, const char *name, const char *key);
/* Record that the log of `path` was deleted. Call fileset_prune() after the last one. */
void fileset_forget_log(struct fileset *set, const char *name,
    const char *path);
void fileset_prune(struct fileset *set);
/* Start the shippers that are due, and finish those that have ended. Call this
 * whenever all->changed fires. Return whether any work remains. */
bool fileset_advance(struct fileset *set);
/* Return whether any shipper has got past its start. */
bool fileset_has_shipped(const struct fileset *set);
/* Start no more shippers. */
void fileset_stop(struct fileset *set);
/* Pass on a failure of the metadata store; see appender_store_failed(). */
void fileset_store_failed(struct fileset *set, enum bk_status status);
/* Finish all shippers, and return the exit status. */
int fileset_finish(struct fileset *set);

#endif
