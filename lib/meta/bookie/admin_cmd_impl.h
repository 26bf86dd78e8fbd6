/*
 * admin_cmd_impl.h - node names shared by the files that implement admin
 * commands and admin flags.
 */
#ifndef BK_ADMIN_CMD_IMPL_H
#define BK_ADMIN_CMD_IMPL_H

#include "meta/bookie/admin_cmd.h"

#define BK_ACCEPT_DAMAGE "accept-damage"

/* Build the path of the node that holds a bookie's admin commands and flags. If
 * `name` is not empty, build the path of the node's child with that name
 * instead. The path is "" if it would be too long. */
void bk_admin_cmd_path(const struct bk_tree *tree, const char *bookie_id,
    const char *name, char path[BK_PATH_MAX + 1]);
/* Return whether a node with this name is an admin command, not a flag. */
bool bk_admin_cmd_is_command(const char *name);
/* Return the BK_ADMIN_FLAG_* bit that a node with this name sets, or 0. */
unsigned bk_admin_flag_by_name(const char *name);

#endif
