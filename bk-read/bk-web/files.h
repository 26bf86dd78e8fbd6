/* files.h - the files of the page, which are part of the program. */
#ifndef WEB_FILES_H
#define WEB_FILES_H

#include "base/buf.h"

/* Find the file with this name, or index.html for "". Return its media type, or NULL if there is
 * no such file. */
const char *files_find(const char *name, struct bk_bytes *content);

#endif
