/* find_from.h - reads the files of --find-from. */
#ifndef READ_FIND_FROM_H
#define READ_FIND_FROM_H

#include "config/opt/opt.h"

/* Returns the lines of the files that are not blank, without their outer blanks; "-" is
 * standard input. They stay valid until the process ends. Exits if a file cannot be read or is
 * not text, or if a line or the list is too long. */
struct bk_opt_list find_from_read(struct bk_opt_list paths);

#endif
