/* taken.h - which acknowledgement modes a descriptor supports. */
#ifndef SUB_TAKEN_H
#define SUB_TAKEN_H

#include "hub-sub/options.h"

/* What --ack is without being asked for; and whether one that was asked for fits
 * standard output. */
enum ack ack_default(void);
bool ack_fits(enum ack ack);

/* Whether ids can come back on a descriptor, and the loop can wait for them. */
bool ack_reads(int fd);

/* Whether standard output is a network socket, where reads cannot be observed. */
bool output_is_remote(void);

#endif
