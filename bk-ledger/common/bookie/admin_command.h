/*
 * admin_command.h - blocking wrappers for administering a bookie.
 *
 * A bookie is controlled through admin commands and admin flags, which both go
 * through the metadata store. A running bookie executes a command once. A flag
 * persists, and a bookie that is down applies it when it starts.
 */
#ifndef LEDGER_ADMIN_COMMAND_H
#define LEDGER_ADMIN_COMMAND_H

#include "connect/runtime.h"
#include "meta/bookie/admin_cmd.h"

#include <signal.h>
#include <stddef.h>

/*
 * Send an admin command, wait for the reply, and copy the reply to the buffer
 * `text` of `size` bytes. With -v, log the progress reports of the bookie.
 *
 * Return the status that the bookie reports, or:
 *
 * - BK_ENONODE if the bookie does not accept admin commands
 * - BK_ETIMEOUT if it does not pick up the command in time
 * - BK_EUNREACHABLE if it exits before replying
 */
enum bk_status admin_command_send(struct bk_runtime *s, const char *bookie,
    const char *verb, const char *arg, char *text, size_t size);

/* Get the reply to "compact status", with the results of admin_command_send(). A program
 * that may not write to the metadata store queries the bookie directly, and gets
 * BK_EACCESS if the bookie does not report its state either. */
enum bk_status admin_query_state(struct bk_runtime *s, const char *bookie,
    int64_t timeout, char text[BK_ADMIN_CMD_TEXT_MAX + 1]);

/* Report a failed admin command and return the exit status. */
int admin_command_report(const char *bookie, enum bk_status status,
    const char *text);

/* Set, clear or read the admin flags of a bookie. `which` is a mask of
 * BK_ADMIN_FLAG_* bits. */
enum bk_status admin_flags_set(struct bk_runtime *s, const char *bookie,
    unsigned which, bool on);
enum bk_status admin_flags_read(struct bk_runtime *s, const char *bookie,
    unsigned *which);

/* admin_await_mode() waits up to 15 seconds for the bookie to become read-only
 * or writable. It also succeeds if the bookie is down by then, because a bookie
 * applies its flags when it starts. admin_await_exit() waits up to a minute for
 * the bookie to unregister, or until *stop is not 0. Both return false on
 * timeout. */
bool admin_await_mode(struct bk_runtime *s, const char *bookie, bool readonly);
bool admin_await_exit(struct bk_runtime *s, const char *bookie,
    const volatile sig_atomic_t *stop);

#endif
