/*
 * admin_cmd.h - admin commands and admin flags (persistent settings), which are
 * sent to a bookie through the metadata store. The store's access control
 * decides who may send them.
 *   ROOT-bk/orders/BOOKIE             created by a bookie that accepts commands;
 *                                     holds its instance name, if it has one
 *   ROOT-bk/orders/BOOKIE/o-SEQUENCE  one command, as an ephemeral node
 *   ROOT-bk/orders/BOOKIE/read-only   flag: accept no new entries
 *   ROOT-bk/orders/BOOKIE/retire      flag: read-only, ledgers are moved away
 *   ROOT-bk/orders/BOOKIE/accept-damage  the next start may lack files
 *
 * A command is text: the line "bkorder 1", then "key value" lines for verb,
 * arg, state (given, taken or done), status and text. The sender creates the
 * command in the state "given". The bookie sets the state to "taken" when it
 * starts the command, and may update the text to report progress. It sets the
 * state to "done" when it writes its response. The sender then deletes the
 * node. If the sender dies, the node disappears with its session.
 *
 * Commands must be idempotent. A restarted bookie runs unfinished commands
 * again, and a lost response from the store can duplicate a command.
 *
 * The bookie does not respond to a flag, because the effect is visible in the
 * bookie's registration. A flag stays set across restarts until it is cleared.
 */
#ifndef BK_ADMIN_CMD_H
#define BK_ADMIN_CMD_H

#include "meta/ledger/ledger_tree.h"
#include "meta/store/node.h"

#define BK_ADMIN_CMD_VERB_MAX 31
#define BK_ADMIN_CMD_ARG_MAX 500
#define BK_ADMIN_CMD_TEXT_MAX 2000
#define BK_ADMIN_INSTANCE_MAX 255

enum {
	BK_ADMIN_FLAG_READ_ONLY = 1 << 0,
	BK_ADMIN_FLAG_RETIRE = 1 << 1,
};

enum bk_admin_cmd_state {
	BK_ADMIN_CMD_SENT = 1,
	BK_ADMIN_CMD_RUNNING,
	BK_ADMIN_CMD_DONE
};

struct bk_admin_cmd {
	char verb[BK_ADMIN_CMD_VERB_MAX + 1];
	char arg[BK_ADMIN_CMD_ARG_MAX + 1];
	enum bk_admin_cmd_state state;
	/* The command's result. Valid only in the state BK_ADMIN_CMD_DONE. */
	enum bk_status status;
	/* The bookie's latest progress report or its response; one line. */
	char text[BK_ADMIN_CMD_TEXT_MAX + 1];
};

/* Append the encoded command to out, with control characters replaced by
 * spaces. Return 0, or -1 with errno set to ENOMEM, or to EINVAL if the decoder
 * would refuse the command. */
int bk_admin_cmd_encode(const struct bk_admin_cmd *o, struct bk_buf *out);
/* Decode a command. Return BK_OK or BK_EBADMETA. */
enum bk_status bk_admin_cmd_decode(struct bk_bytes data,
    struct bk_admin_cmd *o);

/* The following functions are for the program that sends admin commands. */

/* Receives the status and text with which a bookie responds to an admin command
 * or reports its progress. The text is valid only during the call. */
typedef void bk_admin_cmd_cb(void *arg, enum bk_status status,
    const char *text);

/*
 * Send a command to a bookie, and block until it responds. progress, which may
 * be NULL, is called with BK_OK for each new progress text. `text` gets the
 * bookie's last text. Return the bookie's status, an error from the store, or:
 *
 * - BK_ENONODE: the bookie does not accept commands (such as Apache's bookie).
 * - BK_ETIMEOUT: the bookie did not start the command within start_timeout ns.
 * - BK_EUNREACHABLE: the bookie is no longer registered.
 */
enum bk_status bk_admin_cmd_send(const struct bk_tree *tree,
    const char *bookie_id, const char *verb, const char *cmd_arg,
    int64_t start_timeout, bk_admin_cmd_cb *progress, void *arg,
    char text[BK_ADMIN_CMD_TEXT_MAX + 1]);

/* The following functions block too. */

/* Set or clear the admin flag `which` (a BK_ADMIN_FLAG_* bit) of a bookie. This
 * is idempotent, and the bookie need not be running. */
enum bk_status bk_admin_flag_set(const struct bk_tree *tree,
    const char *bookie_id, unsigned which, bool on);
/* Read the admin flags of a bookie as a bit mask, which is 0 if none is set. */
enum bk_status bk_admin_flags_read(const struct bk_tree *tree,
    const char *bookie_id, unsigned *which);
/* Read the stat of an admin flag's node. Its creation time shows when the flag
 * was set. Return BK_ENONODE if the flag is not set. */
enum bk_status bk_admin_flag_stat(const struct bk_tree *tree,
    const char *bookie_id, unsigned which, struct bk_node_stat *stat);
/* List in ids->children the bookies that are being decommissioned, that is,
 * whose BK_ADMIN_FLAG_RETIRE is set. */
enum bk_status bk_retiring_list(const struct bk_tree *tree,
    struct bk_node *ids);
/* Allow the bookie's next start although it has lost files or a whole disk, or
 * withdraw that permission. */
enum bk_status bk_damage_accept(const struct bk_tree *tree,
    const char *bookie_id, bool on);
/* Read that permission, or return BK_ENONODE. The node is empty if its writer did not
 * check that the bookie was down or damaged. */
enum bk_status bk_damage_acceptance_read(const struct bk_tree *tree,
    const char *bookie_id, struct bk_node *node);
/* Read the --instance name with which a bookie last ran. The name is "" if the
 * bookie had none, or if it cannot be read. */
void bk_admin_instance_read(const struct bk_tree *tree, const char *bookie_id,
    char name[BK_ADMIN_INSTANCE_MAX + 1]);
/* Delete the admin flags of a decommissioned bookie, and the parent node under
 * which it received commands. */
enum bk_status bk_admin_remove_bookie(const struct bk_tree *tree,
    const char *bookie_id);

/* The following functions are for the bookie, which receives admin commands. */

struct bk_admin_inbox;

struct bk_admin_inbox_events {
	/* Called once for each command. Respond with bk_admin_cmd_respond(),
	 * during the callback or later. */
	void (*command)(void *arg, uint64_t id, const char *verb,
	    const char *cmd_arg);
	/* Called when the bookie's admin flags change. `which` is the new mask
	 * of BK_ADMIN_FLAG_* bits; the initial mask is 0. If the bookie's
	 * cookie (identity record) is missing from the metadata store, the mask
	 * includes BK_ADMIN_FLAG_RETIRE, so that the bookie stays read-only. */
	void (*flags)(void *arg, unsigned which);
	/* Return whether the bookie has found damage. If it has not, a permission to
	 * start with damage is withdrawn, so that it cannot cover a later loss. */
	bool (*has_damage)(void *arg);
};

/*
 * Start receiving the admin commands and admin flags of a bookie. `ready` is
 * called once. It gets BK_OK after the initial flags have been reported, or the
 * first error from the store. Failed store requests are retried, even after
 * `ready` has reported an error. `instance` is the bookie's instance name, or
 * NULL. It and `events` are not copied. Return NULL when out of memory.
 */
struct bk_admin_inbox *bk_admin_inbox_new(const struct bk_tree *tree,
    const char *bookie_id, const char *instance,
    const struct bk_admin_inbox_events *events, bk_done_cb *ready, void *arg);
/* Report the progress or the result of an admin command to its sender. Both
 * functions do nothing if the sender has withdrawn the command. */
void bk_admin_cmd_progress(struct bk_admin_inbox *o, uint64_t id,
    const char *text);
void bk_admin_cmd_respond(struct bk_admin_inbox *o, uint64_t id,
    enum bk_status status, const char *text);
/* Free `o`, which may be NULL, before the store is closed. No event callback
 * runs afterwards. An event callback may call this. */
void bk_admin_inbox_free(struct bk_admin_inbox *o);

#endif
