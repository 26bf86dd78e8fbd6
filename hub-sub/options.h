/* options.h - what hub-sub was asked to do. */
#ifndef SUB_OPTIONS_H
#define SUB_OPTIONS_H

#include "tool/connect/hubs.h"
#include "tool/format/printer.h"

struct bk_seal;

enum task {
	TASK_READ,        /* hand messages on */
	TASK_PEEK,        /* print what is there, consume nothing */
	TASK_LAG,         /* print how many are not consumed */
	TASK_UNSUBSCRIBE, /* end subscriptions */
};

/* When a message counts as taken. */
enum ack {
	ACK_NONE,
	ACK_WRITE, /* once it is written */
	ACK_READ,  /* once it has left the pipe, or reached the peer */
	ACK_SYNC,  /* once the file is on the disk */
	ACK_FD,    /* once its id comes back on a descriptor */
	ACK_EXEC,  /* once its command has succeeded */
};

struct options {
	enum task task;
	const char *const *topics; /* operands */
	size_t ntopics;
	const char *list;       /* --topics: a file of more, or NULL */
	const char *subscriber; /* -s, or NULL: nothing is kept */
	enum bk_hub_mode mode;
	bool force;
	struct bk_hub_prefs prefs; /* options in wanted */
	struct bk_buf wanted;      /* --where: an encoded Map */
	enum bk_hub_seek seek;
	uint64_t seek_to;

	struct bk_printer printer; /* but for its functions */
	enum ack ack;
	int ack_fd;
	int64_t count; /* messages to take; -1: no limit */
	bool wait;
	int64_t wait_for; /* ns, or BK_FOREVER */

	char *const *command; /* or NULL */
	int64_t jobs;
	bool once, in_order;
	const char *dead_letter; /* topic, or NULL */
	struct bk_seal *seal;    /* of --seal, or NULL */
	struct bk_hubs_config hubs;
};

/* Ends the program on usage errors. */
void options_parse(struct options *o, int argc, char **argv);
void options_fini(struct options *o);

#endif
