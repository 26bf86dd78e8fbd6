/* env_list.h - reads the environment variables in which systemd passes a list. */
#ifndef BK_ENV_LIST_H
#define BK_ENV_LIST_H

#include <limits.h>
#include <stddef.h>

/* Copy an item of a variable whose items are separated by colons. The first has index 0.
 * An item that is missing or does not fit is copied as "". Return whether it exists. */
bool bk_env_item(const char *variable, size_t index, char *item, size_t size);
/*
 * Store this service's state directory in `dir` and return that, or NULL if there is none.
 *
 * A drop-in can add directories, and systemd sorts them. The result is therefore the
 * directory whose last component is `name`, as in the installed unit, or else the first.
 */
const char *bk_state_dir(const char *name, char dir[static PATH_MAX]);

#endif
