/*
 * options.h - the options of bk-bookied, from the command line and the
 * configuration files.
 */
#ifndef BOOKIE_OPTIONS_H
#define BOOKIE_OPTIONS_H

#include "daemon/start.h"

#include <stdint.h>

struct options {
	struct bk_opt_list journal; /* Journal directories. */
	struct bk_opt_list data;
	/* The address to advertise to clients: HOST or HOST:PORT. */
	const char *advertise;
	const char *id;
	const char *rack;
	bool read_only;
	bool accept_damage;
	int64_t memory;       /* Size of a memtable in bytes. */
	int64_t journal_size; /* Maximum journal segment size in bytes. */
	/*
	 * Disk space that is reserved in each data directory and released when
	 * the disk fills up, in bytes; -1 for the default.
	 */
	int64_t ballast;
	/*
	 * The bookie becomes read-only when the disk usage reaches `disk_full`
	 * percent, and writable again below `disk_resume` percent.
	 */
	int64_t disk_full, disk_resume;
	/* Time between garbage collection passes, in ns; -1 for the default. */
	int64_t gc_interval;
	int64_t compact_rate; /* Bytes per second; 0 is unlimited. */
	/*
	 * The period in which all files are verified once, in ns; 0 means
	 * never.
	 */
	int64_t scrub_every;
	/* Idle time in ns after which the bookie exits; 0 means never. */
	int64_t idle_exit;
	bool stay_listed;
	int64_t max_connections;
	int64_t session_timeout; /* Metadata session timeout, in ns. */

	/* The file in which --keygen creates a new key, for later use with
	 * --key-file. */
	const char *keygen;
	bool test;
	/* Offline commands, which run instead of the server. At most one is
	 * set. */
	bool inspect, check, rebuild_index, wipe, init, upgrade;
	const char *add_dir;
	/* For --inspect: print JSON (--json), and print only the extents that
	 * the index lists (--live). */
	bool json, live;
	bool yes, dry_run;
	char **operands; /* Files to inspect. */
	int noperands;

	int64_t local; /* Bookies to start with --local, or 0. */
	struct bk_daemon_options run;
};

/* Parse the options. Like bk_opt_parse(), this exits after --help, --version or
 * a usage error. */
void options_parse(struct options *o, int argc, char **argv);
/*
 * Parse the configuration files and the command line again into o and *common.
 * Return 0, or -1 after logging the error.
 */
struct bk_common;
int options_reload(struct options *o, struct bk_common *common);
/* Warn about the security options that this process cannot apply, because other
 * processes serve its clients: with --local, or in inetd's nowait mode. */
void options_warn_delegated(const struct options *o);
/* Describe the bookie for the check of its security settings. */
struct bk_guards options_guards(const struct options *o);

#endif
