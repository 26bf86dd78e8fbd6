/* stderr.h - writes diagnostics, whose failure must not end the program. */
#ifndef BK_STDERR_H
#define BK_STDERR_H

#include <stddef.h>

/* Write to standard error with one write(2), so that the lines of several processes
 * do not interleave. A failure is ignored, and raises neither SIGPIPE nor SIGXFSZ. */
void bk_stderr_write(const char *text, size_t len);

#endif
