/* new_dirs.h - directories that a daemon removes again if it cannot start. */
#ifndef BK_NEW_DIRS_H
#define BK_NEW_DIRS_H

/* Like bk_dir_make(), but remember which directories did not exist before.
 * Returns 0, or -1 with errno. */
int bk_new_dirs_make(const char *path);
/* Remove those directories, as far as they are empty. */
void bk_new_dirs_undo(void);

#endif
