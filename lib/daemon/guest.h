/*
 * guest.h - a connection that was accepted: whether its peer is let in, what it
 * may do there, by the file of known peers, and whether it is read for now.
 * Without such a file everybody may do everything. On a Unix socket, which serves
 * its own user and root, too.
 */
#ifndef BK_GUEST_H
#define BK_GUEST_H

#include "daemon/guests.h"
#include "daemon/peer.h"
#include "loop/conn/secure.h"

struct bk_guest {
	struct bk_guests *all;
	struct bk_conn *conn;    /* its owner frees it; NULL once it is over */
	char name[BK_PEER_NAME]; /* its peer, for people */
	unsigned paused;         /* why it is not read: bits of its owner's */
	struct bk_security security;
	bool is_local; /* on a Unix socket */
	const struct bk_peer_line *line;
	uint64_t generation; /* of the file that has the line; 0: not looked */
};

/* Serve a connected socket; arg is for the events of its connection. 0, or -1 with
 * errno, and fd is still the caller's. */
int bk_guest_init(struct bk_guest *g, struct bk_guests *all, int fd, void *arg);

/* Stop or go on reading it, for one reason of several. */
void bk_guest_pause(struct bk_guest *g, unsigned reason, bool pause);
/* Its peer did something wrong, for which its connection ends. */
void bk_guest_blame(struct bk_guest *g, const char *why);
/* At its end, as the connection tells it: complain if there is a reason to. */
void bk_guest_over(struct bk_guest *g, enum bk_conn_end why, const char *what);

/* Whether it may do this to a topic or ledger of that name, or to any. */
bool bk_guest_may(struct bk_guest *g, enum bk_right right,
    struct bk_bytes name);
/* Of one that may not do it to any: whether it may to some. */
bool bk_guest_may_by_name(struct bk_guest *g, enum bk_right right);
/* Whether it may do everything. */
bool bk_guest_is_free(struct bk_guest *g);

#endif
