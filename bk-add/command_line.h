/* command_line.h - the command line of bk-add. */
#ifndef ADD_COMMAND_LINE_H
#define ADD_COMMAND_LINE_H

#include "bk-add/writer/command/parse.h"

/* Fill *o, and exit on a usage error. */
void command_line_parse(struct options *o, int argc, char **argv);

#endif
