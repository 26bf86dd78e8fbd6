/*
 * options.h - the settings of hub-relay, from the command line and config
 * files.
 *
 * hub-relay(8) describes each option.
 */
#ifndef HUB_OPTIONS_H
#define HUB_OPTIONS_H

#include "daemon/start.h"

struct options {
	/* Address to advertise to clients, as HOST or HOST:PORT. */
	const char *advertise;
	/* Region name, or NULL to use the name that is stored in the
	 * cluster. */
	const char *region;
	bool has_region_option;   /* `region` is from the command line */
	struct bk_opt_list peers; /* remote regions; see remote.h */
	/* HOST:PORT at which remote regions reach this hub. */
	const char *peer_address;
	/* How long messages are kept for a lagging remote region, in ns. */
	int64_t peer_keep;
	bool is_peer_keep_default;
	/* Bytes per shard to keep for a lagging remote region; 0 means no
	 * limit. */
	int64_t peer_keep_size;
	/* Number of shards for a new region; 0 means the default. */
	int64_t shards;
	int64_t memory;      /* cache size in bytes */
	int64_t ledger_size; /* in bytes; 0 means the default */
	int64_t ensemble, write_quorum, ack_quorum; /* 0 means the default */
	int64_t max_connections;
	int64_t session_timeout; /* Metadata session timeout, in ns. */
	/* Idle time in ns after which the hub exits; 0 means never. */
	int64_t idle_exit;
	const char *keygen; /* path of a key file to create */
	/*
	 * --restored: the region's data was restored from a backup, and remote
	 * regions must be told so.
	 */
	bool restored;
	bool test;
	bool wipe, dry_run, yes;
	const char *unlink; /* the remote region of --unlink, or NULL */

	const char *list;  /* the value of --list, or NULL */
	const char *topic; /* the operand of --list or --delete, or NULL */
	/* --hub: comma-separated addresses of the hubs that admin commands and
	 * the inetd proxy use, or NULL for any hub of the cluster. */
	const char *hub;
	bool json, delete;

	struct bk_daemon_options run;
};

/*
 * Parse the command line and the config files into `o`. Exit after --help or
 * --version, and on an invalid option or operand.
 */
void options_parse(struct options *o, int argc, char **argv);
/* Read the config files again into o and *common. Return 0, or -1 after logging
 * the error. */
struct bk_common;
int options_reload(struct options *o, struct bk_common *common);
/* Describe the hub for the check of its security settings. */
struct bk_guards options_guards(const struct options *o);

#endif
