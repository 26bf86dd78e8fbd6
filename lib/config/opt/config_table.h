/*
 * config_table.h - the lines of all configuration files in effect.
 *
 * A setting's name may begin with a scope, as in "hub-relay.metrics" or
 * "bk-bookied@b2.listen". The line then applies only to that program or
 * instance, for which it overrides the less specific lines of the same file.
 */
#ifndef BK_CONFIG_TABLE_H
#define BK_CONFIG_TABLE_H

#include "config/opt/config.h"

/* The directories in /etc/bk that "bk-ledger cluster credentials" creates. */
#define BK_SERVER_KEYS "server-keys"
#define BK_CLIENT_KEYS "client-keys"
/* Only a single server has this file, which holds the HOST:PORT of its gate. */
#define BK_SINGLE_GATE "/etc/bk/" BK_SERVER_KEYS "/gate"

struct bk_config_entry {
	const struct bk_setting *setting;
	const char *scope; /* "", PROGRAM or "bk-bookied@INSTANCE". */
	struct bk_config_line line;
	enum bk_opt_origin origin;
	bool is_system; /* Read as part of the system's configuration. */
	const struct bk_config_entry *next;
};

/* Read the files, and replace the table. Returns 0, or -1 after logging the
 * first error. Values are not validated. */
int bk_config_load(void);
/* Like bk_config_load(), but skip unknown settings and scopes. */
int bk_config_load_known(void);
/* Return whether the setting names a file of credentials. Where a configuration file
 * repeats such a setting, the table omits the later lines whose files the user may not read. */
bool bk_config_is_credential(const struct bk_setting *s);
/* Return the first entry. The entries are in order of increasing origin. */
const struct bk_config_entry *bk_config_entries(void);

/* Return whether the entry is in effect for `who`, which is a program or an
 * instance. An instance does not inherit the settings that identify a bookie,
 * such as its directories and addresses. */
bool bk_config_applies(const struct bk_config_entry *e, const char *who);
/* Iterate over the values of a setting that are in effect for `who`: return the
 * one that follows `after`, or the first if `after` is NULL. Returns NULL at the
 * end. Only a list has several values. */
const struct bk_config_entry *bk_config_next(const char *who, const char *name,
    const struct bk_config_entry *after);
/* Return whether a line for all programs sets `name` to `value`, or to anything if
 * `value` is NULL. */
bool bk_config_is_shared(const char *name, const char *value);
/* Return whether the files give bk-bookied a directory. */
bool bk_config_has_bookie(void);
/* Return the entry that sets this program's cluster to `cluster`, or NULL. */
const struct bk_config_entry *bk_config_cluster(const char *cluster);

#endif
