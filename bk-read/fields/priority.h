/* priority.h - reads the priority of a syslog header, such as <13>. */
#ifndef READ_PRIORITY_H
#define READ_PRIORITY_H

#include "base/buf.h"

#define PRIORITY_SEVERITY "severity"
#define PRIORITY_FACILITY "facility"

/* Removes the priority that begins a line, or that follows the address which bk-listen
 * --with-sender has added. Returns it, or -1 if there is none. */
int priority_take(struct bk_bytes *line);
/* Returns the value that a priority gives to this key, or NULL for any other key. */
const char *priority_value(int priority, const char *key);

#endif
