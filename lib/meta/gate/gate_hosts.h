/*
 * gate_hosts.h - the gates that a client tries: first the configured ones, and then the
 * others that a gate has named.
 *
 * If the directory BK_LEARNT_DIR exists beside the peers file, it keeps the learnt gates
 * for later processes, in one file for each configured list. The file is only a hint, so
 * failures to read or write it are ignored.
 */
#ifndef BK_GATE_HOSTS_H
#define BK_GATE_HOSTS_H

#include "base/status.h"

#include <stddef.h>

#define BK_LEARNT_DIR "learnt-servers"

struct bk_gate_hosts {
	char *list;            /* HOST:PORT pairs, each followed by a comma. */
	size_t configured_len; /* The length of the list's configured part. */
	size_t next;           /* A position in the list. */
	bool is_learnt;        /* The latest gate is not a configured one. */
	char *path;            /* The file, which may not exist. */
};

/* `configured` is the member `hosts` of a cluster URI. Return BK_OK or BK_ENOMEM. */
enum bk_status bk_gate_hosts_init(struct bk_gate_hosts *h,
    const char *configured, const char *peers_file);
/* Accepts a zeroed struct. */
void bk_gate_hosts_fini(struct bk_gate_hosts *h);
/* Store the next gate's HOST:PORT. The first gate follows the last. */
void bk_gate_hosts_next(struct bk_gate_hosts *h, char *host, size_t size);
/* Replace the learnt gates with the `servers` of a WELCOME. */
void bk_gate_hosts_learn(struct bk_gate_hosts *h, const char *servers);

#endif
