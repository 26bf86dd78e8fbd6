/* pipe_readers.h - finds the other processes that read a pipe. */
#ifndef BK_PIPE_READERS_H
#define BK_PIPE_READERS_H

#include <stdbool.h>

/* Return whether standard input is an unnamed pipe that no other process in
 * /proc has open for reading. Returns false if the parent process cannot be
 * inspected, because it may be a privileged supervisor that keeps the pipe. */
bool bk_is_sole_reader(void);
/* Return whether standard output is an unnamed pipe that a process other than
 * the parent has as its standard input, like the next command of a shell
 * pipeline. */
bool bk_stdout_feeds_pipeline(void);

#endif
