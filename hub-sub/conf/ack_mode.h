/* ack_mode.h - checks which --ack modes a file descriptor supports. */
#ifndef SUB_ACK_MODE_H
#define SUB_ACK_MODE_H

#include "hub-sub/conf/options.h"

/* Return the default --ack mode for the file type of standard output. */
enum ack ack_default(void);
/* Return whether standard output supports an --ack mode. */
bool ack_mode_supported(enum ack ack);

/* Return whether fd is readable and of a type that the event loop can poll. */
bool ack_fd_usable(int fd);

/* Return whether standard output is a network socket. In that case hub-sub
 * cannot see how much the consumer has read. */
bool output_is_remote(void);

#endif
