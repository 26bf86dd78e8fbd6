/* options.h - what hub-relay is told, by command line and config files. */
#ifndef HUB_OPTIONS_H
#define HUB_OPTIONS_H

#include "daemon/start.h"

struct options {
	const char *advertise;    /* HOST or HOST:PORT */
	const char *region;       /* its name; NULL: whatever it is called */
	struct bk_opt_list peers; /* other regions: remote.h */
	const char *peer_address; /* HOST:PORT: what they are told */
	int64_t peer_keep; /* ns for which one that is away is waited for */
	int64_t peer_keep_size; /* bytes of a shard's log; 0: any */
	int64_t shards;         /* of a region that is made; 0: default */
	int64_t memory;         /* bytes of entries kept */
	int64_t ledger_size;    /* bytes; 0: default */
	int64_t ensemble, write_quorum, ack_quorum; /* 0: default */
	int64_t max_connections;
	int64_t session_timeout; /* ns */
	int64_t idle_exit;       /* ns; 0: never */
	const char *keygen;      /* a file to make */
	bool restored; /* the region is to be another one than it was */
	bool test;
	bool wipe, dry_run, yes;

	const char *list; /* "hubs", "topics" or "topic"; NULL: serve */
	const char *topic;
	const char *hub; /* whom to ask */
	bool json;

	struct bk_daemon_options run;
};

/* Parse; exits as bk_opt_parse() does, and on what makes no sense. */
void options_parse(struct options *o, int argc, char **argv);
/* Read the config files again, into a fresh o. 0, or -1 after saying why. */
int options_reload(struct options *o);

#endif
