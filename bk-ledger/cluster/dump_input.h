/*
 * dump_input.h - reads the output of "bk-ledger dump" from standard input.
 *
 * The whole dump is parsed into memory, without any request to the metadata
 * store. dump.c describes the format.
 */
#ifndef LEDGER_DUMP_INPUT_H
#define LEDGER_DUMP_INPUT_H

#include "connect/runtime.h"

#include <bsd/sys/queue.h>

/* A well-formed line of the input. */
struct dump_line {
	STAILQ_ENTRY(dump_line) link;
	uint64_t number;
	char *kind, *key; /* Both strings are stored after data[]. */
	size_t len;
	uint8_t data[];
};

struct dump_input {
	STAILQ_HEAD(, dump_line) lines;
	uint64_t complete; /* Number of well-formed, untruncated lines. */
	/* The total number of lines in the dump according to its first line, or
	 * 0 if it is unknown. It reveals a truncated dump. */
	int64_t expected;
	uint64_t read, bad; /* Lines read, and how many were malformed. */
	bool stopped;       /* A system error ended the reading early. */
};

/* Fill *in with the well-formed lines, report any others, and return an exit
 * status. The caller must free() each line, even after a failure. */
int dump_input_read(const struct bk_tree *t, struct dump_input *in);
/* Build the node path for a line's kind and key. Return -1 if they are
 * invalid. */
int dump_node_path(const struct bk_tree *t, const char *kind, const char *key,
    char path[BK_PATH_MAX + 1]);

#endif
