/* sole_reader.h - finds out whether a pipe can be handed over to a successor. */
#ifndef BK_SOLE_READER_H
#define BK_SOLE_READER_H

#include <stdbool.h>

/* Return whether standard input is an unnamed pipe that no other process in /proc
 * has open for reading. Returns false if the parent process cannot be inspected,
 * because it may be a privileged supervisor that keeps the pipe. */
bool bk_is_sole_reader(void);

#endif
