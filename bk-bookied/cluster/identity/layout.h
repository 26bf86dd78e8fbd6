/*
 * layout.h - decides whether the configured directories are a bookie's complete
 * set.
 *
 * The paths in a cookie only say where the bookie last ran. Directories at other
 * paths are accepted if they hold every file that the manifest lists. Nothing
 * here writes to a directory.
 */
#ifndef BOOKIE_LAYOUT_H
#define BOOKIE_LAYOUT_H

#include "base/status.h"

struct bk_cookie;
struct paths;

/* Return whether the journal has been moved to `dir` without a cookie since the
 * bookie last ran. That is so when segments are moved out of a data directory. */
bool layout_is_split_off(const struct paths *p, const char *dir);

/* The following checks return BK_OK, or log the fault and return its status. */

/* Check that no data directory is given twice or together with its copy. */
enum bk_status layout_check_distinct(const struct paths *p, bool is_moved);
/* Check that, and also that all existing cookies name the same bookie. This is
 * for offline commands that do not consult the metadata store. */
enum bk_status layout_check_together(const struct paths *p);
/* Check that a link does not lead from the copy of a local cluster to a
 * directory of the original. `c` is the cookie of the first data directory. */
enum bk_status layout_check_unshared(const struct paths *p,
    const struct bk_cookie *c);
/* Check that the bookie's files are not also where its cookie in the metadata
 * store says. A command on a copy must not change the original's cookie. */
enum bk_status layout_check_original(const struct paths *p,
    const struct bk_cookie *stored);
/* Check that moved directories hold each of the bookie's files exactly once.
 * `c` is a cookie with the former paths. */
enum bk_status layout_check_files(const struct paths *p,
    const struct bk_cookie *c);

#endif
