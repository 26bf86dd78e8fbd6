/* pattern.h - finds the files that the selections match, now and later. */
#ifndef ADD_PATTERN_H
#define ADD_PATTERN_H

#include "bk-add/bk-ship/follow/ship_options.h"
#include "bk-add/bk-ship/source/watch.h"

struct pattern;

typedef void pattern_found_cb(void *arg, const char *path,
    const struct file_info *info, bool is_link);
typedef void pattern_missed_cb(void *arg, char *path, bool was_renamed);
typedef void pattern_unused_cb(void *arg, const char *operand, const char *why);

/* Use o->ship->match and --exclude. Once the watch is started, changed(arg) runs whenever
 * another scan may have a different result. missed() runs if a matching file was created,
 * written, and deleted or renamed between two scans. */
struct pattern *pattern_new(struct watch *w, const struct options *o,
    void (*changed)(void *arg), pattern_missed_cb *missed, void *arg);
void pattern_free(struct pattern *p);

/* Call found() for each regular file that matches, shortest path first. Return
 * false if the result is incomplete; the reason has then been logged. */
bool pattern_scan(struct pattern *first, pattern_found_cb *found);
/* Return the number of paths that the last scan could not examine. */
size_t pattern_count_errors(const struct pattern *p);
/* Set *path to one of them and return the reason, or else return NULL. */
const char *pattern_error(const struct pattern *p, const char **path);
/* Return whether the last scan found each directory before a first wildcard. */
bool pattern_has_directory(const struct pattern *p);
/* Call each() for the directories in which the last scan looked for files.
 * `prefix` is what the path of a matching file has before its base name. */
void pattern_each_directory(const struct pattern *p,
    void (*each)(void *arg, const char *prefix, struct directory *d),
    void *arg);
/* Return whether a path in one of those directories matches and is not excluded. */
bool pattern_accepts(const struct pattern *first, const char *path);
/* Return the selection that names the log of such a path. */
const struct selection *pattern_selection(const struct pattern *first,
    const char *path);
/* Return the end of a matching path, from the first component that the pattern
 * has a wildcard for. */
const char *pattern_variable_part(const struct pattern *first,
    const char *path);

/* Record that the operands which select `path` have a file. */
void pattern_note_use(struct pattern *p, const char *path);
/* Call each() for the operands without a file, unless the only operand is a pattern. */
void pattern_each_unused(const struct pattern *p, pattern_unused_cb *each,
    void *arg);

#endif
