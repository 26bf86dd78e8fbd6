/* parse_impl.h - the steps of parse.h, between which bk-add makes checks of its own. */
#ifndef ADD_PARSE_IMPL_H
#define ADD_PARSE_IMPL_H

#include "bk-add/command/parse.h"

/* Return `p` with the writer's options added to its table. */
const struct bk_program *command_program(const struct bk_program *p);
/* Like command_read(), but a service does not record its failure. This is for the filter. */
char **command_parse(const struct bk_program *p, struct options *o, int argc,
    char **argv);

/* command_configure() calls these functions in this order. */
void command_set_host(void);
void command_set_ready_fd(struct options *o);
void command_set_target(struct options *o, const char *name, const char *file);
void command_set_feed(struct options *o, char **files);
void command_finish(struct options *o);
/* Tell systemd that the command line is valid, if the unit asks for that. */
void command_announce(void);

#endif
