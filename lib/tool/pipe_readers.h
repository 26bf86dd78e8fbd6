/* pipe_readers.h - finds the other processes that read a pipe. */
#ifndef BK_PIPE_READERS_H
#define BK_PIPE_READERS_H

/* Return whether standard input is an unnamed pipe and this process is its only
 * reader, according to /proc. If /proc hides the descriptors of the parent
 * process, return false. The parent may then be a supervisor that runs as root
 * and keeps the pipe open for reading. */
bool bk_is_sole_reader(void);

#endif
