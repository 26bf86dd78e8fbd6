/* receiver.h - the run of bk-listen, which stores the input of many senders in one log. */
#ifndef ADD_RECEIVER_H
#define ADD_RECEIVER_H

#include "bk-add/writer/conf/options.h"

/* Receive until a signal or a failure. Report errors, and return an exit status. */
int receiver_run(const struct options *o);

#endif
