/*
 * apache.h - recognizes the directories of an Apache BookKeeper bookie.
 * Apache's bookie and bk-bookied write the same cookie, so only the other files
 * tell their directories apart.
 */
#ifndef BOOKIE_APACHE_H
#define BOOKIE_APACHE_H

struct paths;

/* Return 0 if `dir` holds no file written by Apache's bookie. Otherwise log the
 * name of one such file and return the exit status. Nothing is created or
 * changed. */
int apache_check_dir(const char *dir);
/* Run apache_check_dir() on every journal and data directory. Return 0, or the
 * exit status of the first check that fails. */
int apache_check(const struct paths *p);

#endif
