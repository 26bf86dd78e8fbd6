/* secret.h - check the mode of a file that holds a key or a password. */
#ifndef BK_SECRET_H
#define BK_SECRET_H

/*
 * If `strict` is true, this user owns the file, and its mode gives the group or
 * others any access, return the mode: the caller must refuse the file, as ssh
 * does. Otherwise return 0, after logging a warning if all users can read or
 * write the file.
 */
unsigned bk_secret_check(const char *path, bool strict);

#endif
