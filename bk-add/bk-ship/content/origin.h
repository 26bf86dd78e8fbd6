/*
 * origin.h - records in a log which file of which pattern it stores, and in which
 * directories that file was.
 *
 * This lets a later run follow a renamed directory, and tell a deleted file from one whose
 * file system is not mounted.
 */
#ifndef ADD_ORIGIN_H
#define ADD_ORIGIN_H

#include "bk-add/bk-ship/content/mark.h"
#include "bk-add/writer/position/position.h"

#include <limits.h>

#define ORIGIN_DEPTH 8

struct origin {
	uint64_t owner; /* origin_owner() of the pattern. */
	/* True if a run with a pattern created the log, and nothing else wrote it. */
	bool is_created;
	/* For a named file, a hash of the options that turned its lines into entries, or 0. */
	uint64_t settings;
	uint64_t place; /* origin_place() of the file. */
	uint64_t moves; /* How often the file has changed its log. */
	/* Hashes of the identities of its directories, innermost first. Those above a mount
	 * point or the pattern's fixed part are 0. */
	uint64_t directories[ORIGIN_DEPTH];
	char path[PATH_MAX];
};

/* The log that stored a file under its previous path. */
struct predecessor {
	char *log;      /* NULL if there is none. */
	uint64_t place; /* 0 if only the file was moved. */
	/* The place of a position in the file's own log that another path continues, or 0. */
	uint64_t ceded;
};

/* Return a hash of the host name and the absolute pattern. */
uint64_t origin_owner(const char *pattern);
/* Return a hash of the file's name and of the identity of its directory, or 0 if no birth
 * time distinguishes that directory from a later one. */
uint64_t origin_place(const char *path);
/* Describe the matching file `path` in all members but `is_created`, `settings` and `moves`. */
void origin_locate(struct origin *o, const char *pattern, const char *path);
/* Return whether the file is certainly gone. Set `directory` to its directory. */
bool origin_is_gone(const struct origin *o, char directory[PATH_MAX]);

/* Return false, and fill *o with zeros, if `m` is NULL or has no valid origin. */
bool origin_get(const struct bk_ledger_meta *m, struct origin *o);
enum bk_status origin_set(struct bk_ledger_meta *m, const struct origin *o);

#endif
