/* delete.h - hub-relay --delete, which deletes one topic. */
#ifndef HUB_DELETE_H
#define HUB_DELETE_H

#include "hub-relay/core/options.h"

/* Ask for confirmation, delete the topic o->topic and print its name. Return
 * the exit status. */
int delete_command(const struct options *o);

#endif
