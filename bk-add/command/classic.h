/*
 * classic.h - the command line of bk-add, whose options can select any of the four inputs.
 *
 * If they select files, the journal or sockets, bk-add executes the program for that input
 * with the same arguments. That program learns of this from forward_accept() and calls
 * classic_parse(), so it has the options, defaults, messages and process name of bk-add.
 */
#ifndef ADD_CLASSIC_H
#define ADD_CLASSIC_H

#include "bk-add/command/forward.h"
#include "bk-add/command/parse.h"

/* Execute bk-ship, bk-journal or bk-listen if the options select its input. */
void classic_forward(int argc, char **argv);
/* Parse bk-add's command line, and exit on a usage error. check_input(o), unless it is NULL,
 * runs when the program's own options are due to be checked. */
void classic_parse(struct options *o, int argc, char **argv,
    void (*check_input)(struct options *o));

#endif
