/*
 * admin_commands.h - executes the admin commands that bk-ledger sends to this
 * bookie through the metadata store.
 *
 * The module also reports changes of the bookie's admin flags, which are
 * persistent settings in the metadata store. The bookie is read-only while any
 * admin flag is set.
 */
#ifndef BOOKIE_ADMIN_COMMANDS_H
#define BOOKIE_ADMIN_COMMANDS_H

#include "meta/bookie/admin_cmd.h"

struct gc;
struct limbo_repair;
struct admin_commands;
struct store;

struct admin_commands_config {
	const struct bk_tree *tree;
	const char *bookie_id;
	struct store *store;
	struct gc *gc;
	struct limbo_repair *limbo_repair; /* This may be NULL. */
	/* Called when the admin flags (BK_ADMIN_FLAG_READ_ONLY and others)
	 * change. */
	void (*flags_changed)(void *arg, unsigned flags);
	/* Called when the bookie has been retired and must shut down. */
	void (*retired)(void *arg);
	void *arg;
};

/* Start to execute admin commands. */
struct admin_commands *admin_commands_new(struct bk_loop *loop,
    const struct admin_commands_config *config);
/* Block until the bookie has applied the admin flags that it finds in the
 * metadata store, or until reading them has failed. */
enum bk_status admin_commands_await_flags(struct admin_commands *o);
/* Free `o`, which may be NULL. Stop the garbage collector first. */
void admin_commands_free(struct admin_commands *o);

#endif
