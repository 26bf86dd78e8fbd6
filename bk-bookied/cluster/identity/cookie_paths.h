/*
 * cookie_paths.h - the lists of directories in a cookie.
 *
 * The journal directories are separated by commas ("A,B"). The data directories
 * are separated by tabs and preceded by their count ("2\tA\tB"). The paths only
 * say where the bookie last ran; see layout.h.
 */
#ifndef BOOKIE_COOKIE_PATHS_H
#define BOOKIE_COOKIE_PATHS_H

#include <limits.h>
#include <stddef.h>

struct bk_cookie;
struct paths;

/* How the configured paths differ from a cookie's, in increasing order. */
enum paths_change {
	PATHS_SAME,
	PATHS_RESPELLED, /* The cookie's paths lead to the same directories. */
	PATHS_MOVED,
};

/* Set c->journal_dirs and c->ledger_dirs, which bk_cookie_fini() frees, to the configured
 * paths. */
void cookie_paths_set(struct bk_cookie *c, const struct paths *p);
enum paths_change cookie_paths_compare(const struct bk_cookie *c,
    const struct paths *p);
/* Return the number of data directories that the cookie lists. */
size_t cookie_paths_count(const struct bk_cookie *c);
/* Copy the path of data directory `i` to `path`. Return false if there is none. */
bool cookie_paths_data(const struct bk_cookie *c, size_t i,
    char path[PATH_MAX]);
/* Describe the cookie's paths for a message. The next call overwrites the text. */
const char *cookie_paths_text(const struct bk_cookie *c);

#endif
