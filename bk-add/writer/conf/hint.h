/* hint.h - warns about a log name that was probably meant as an input file. */
#ifndef ADD_HINT_H
#define ADD_HINT_H

#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"

/* Warn if the first operand is a file that is not read, as in "bk-add app.log"
 * or "bk-add *.log". `s` is NULL if the cluster has not been opened. */
void hint_file_as_name(const struct options *o, struct bk_runtime *s);

#endif
