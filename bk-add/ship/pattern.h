/* pattern.h - finds the files that match a shell pattern, now and later. */
#ifndef ADD_PATTERN_H
#define ADD_PATTERN_H

#include "bk-add/source/watch.h"

#include <sys/stat.h>

struct pattern;

/* Once the watch is started, changed(arg) runs whenever another scan may have a
 * different result. Return NULL if out of memory. */
struct pattern *pattern_new(struct watch *w, const char *text,
    void (*changed)(void *arg), void *arg);
void pattern_free(struct pattern *p);

/* Call found() for each regular file that matches, shortest path first. Return
 * false if the result is incomplete; the reason has then been logged. */
bool pattern_scan(struct pattern *p,
    void (*found)(void *arg, const char *path, const struct stat *st));
/* Call each() for the directories in which the last scan looked for files.
 * `prefix` is what the path of a matching file has before its base name. */
void pattern_each_directory(const struct pattern *p,
    void (*each)(void *arg, const char *prefix, const struct directory *d),
    void *arg);
/* Return whether a file's base name fits the pattern's last component. */
bool pattern_fits_name(const struct pattern *p, const char *name);
/* Return the end of a matching path, from the first component that the pattern
 * has a wildcard for. */
const char *pattern_variable_part(const struct pattern *p, const char *path);

#endif
