/*
 * parse.h - turns a command line into the settings of the writer.
 *
 * A program calls command_read(), sets the properties of its input in struct options, and
 * calls command_configure(). All functions exit on a usage error.
 */
#ifndef ADD_PARSE_H
#define ADD_PARSE_H

#include "bk-add/command/given.h"
#include "bk-add/writer/conf/options.h"

enum listen_framing { FRAMING_AUTO, FRAMING_LINES, FRAMING_OCTETS };

/* Parse the options of `p` and of the writer into `given`, and clear *o. Return the
 * operands, which end with NULL. From here on, a service records a failure (service.h). */
char **command_read(const struct bk_program *p, struct options *o, int argc,
    char **argv);
/* Complete *o for the named log `name`. `file` is the value of %f, or NULL. `files` is the
 * list of the input files, which ends with NULL. */
void command_configure(struct options *o, const char *name, const char *file,
    char **files);
void options_fini(struct options *o);

/* Return whether the option is on the command line. */
bool command_has_option(const char *name);
/* Return the value of --framing. */
enum listen_framing command_framing(void);
/* Refuse the forms of patterns that other programs accept, and that would silently
 * match nothing. `what` names the pattern in the message. */
void command_check_pattern(const char *what, const char *pattern);
/* Return the checked pattern of an option that may be given once, or NULL. */
const char *command_pattern(const char *option, const struct bk_opt_list *list);

#endif
