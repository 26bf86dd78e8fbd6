/*
 * parse.h - turns a command line into the settings of the writer.
 *
 * A program calls command_read(), sets the properties of its input in struct options, and
 * calls command_configure(). All functions exit on a usage error.
 */
#ifndef ADD_PARSE_H
#define ADD_PARSE_H

#include "bk-add/writer/command/given.h"
#include "bk-add/writer/conf/options.h"

/* Parse the options of `p` and of the writer into `given`, and clear *o. Return the
 * operands, which end with NULL. From here on, a service records a failure (service.h). */
char **command_read(const struct bk_program *p, struct options *o, int argc,
    char **argv);
/* Complete *o for the named log `name`. `file` is the value of %f, or NULL. `files` is the
 * list of the input files, which ends with NULL. */
void command_configure(struct options *o, const char *name, const char *file,
    char **files);
/* Check only the options that describe the input, for a run without a log. */
void command_configure_input(struct options *o, char **files);
void options_fini(struct options *o);

/* bk-add uses these steps instead, because it is no shipper and may write to one ledger. */

/* Like command_read(), but a service does not record its failure. */
char **command_parse(const struct bk_program *p, struct options *o, int argc,
    char **argv);
/* These are the two halves of command_configure(). `name` may be a ledger id. */
void command_set_target(struct options *o, const char *name, const char *file);
void command_finish(struct options *o, char **files);

/* Return whether the option is on the command line. */
bool command_has_option(const char *name);

#endif
