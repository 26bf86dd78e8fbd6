/* local_zone.h - checks the value of TZ, and finds the files of the tz database. */
#ifndef BK_LOCAL_ZONE_H
#define BK_LOCAL_ZONE_H

/* Write the path of the file for a zone's name to `path`, which has PATH_MAX bytes. */
void bk_tz_file_path(const char *name, char *path);

/* Return false if the C library uses UTC only because it does not understand TZ. Each call
 * may read a file. */
bool bk_tz_is_valid(void);

/* Return the local zone's name in the tz database, or "" if it is unknown. The result may
 * point into `path`, which has PATH_MAX bytes. */
const char *bk_tz_name(char *path);

#endif
