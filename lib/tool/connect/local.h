/*
 * local.h - the embedded cluster of one user: where it lives, and its bookies
 * and its hub, started on demand (design/meta.md 4).
 *
 *	DIR/store               the metadata store
 *	DIR/b1, DIR/b2, DIR/b3  the bookies, each with its socket
 *	DIR/start.lock          flock(2): shared by whoever is about to come,
 *	                        exclusive for who starts or ends bookies
 *	DIR/bookie.log          what the bookies say
 *	DIR/hub                 the hub's socket
 *	DIR/hub.lock, DIR/hub.log  the same for the hub
 *
 * They leave by themselves when nobody has used them for a while. The hub sees
 * to its bookies as any writer does.
 */
#ifndef BK_LOCAL_H
#define BK_LOCAL_H

#include "loop/core/loop.h"
#include "meta/ledger/ledger_tree.h"

#include <sys/types.h>

#define BK_LOCAL_BOOKIES 3
#define BK_LOCAL_HUB 0 /* its number; those of bookies are 1 and up */

struct bk_local {
	char *dir;
	bool hub;    /* this is about the hub, not about the bookies */
	int lock;    /* descriptor of the lock, or -1 */
	bool is_new; /* the directory was made just now */
};

/* ${XDG_STATE_HOME:-~/.local/state}/bk, or /var/lib/bk for root. Allocated;
 * NULL when out of memory, or, with errno 0, when no home is known. */
char *bk_local_dir(void);

/* The address of DIR's hub: "unix:DIR/hub/socket". Allocated; NULL when out of
 * memory. */
char *bk_local_hub_address(const char *dir);

/* Find the directory, make it if wanted, and take the shared lock, so that
 * bookies in use stay. l->hub tells which lock. BK_OK; ENONODE (no such
 * directory); else reported: ECONFIG no usable directory, EACCESS somebody
 * else's, EHELD a starter or leaver does not come to an end. */
enum bk_status bk_local_open(struct bk_local *l, bool make);
/* Our session is in the store and keeps the bookies: release the lock. */
void bk_local_entered(struct bk_local *l);
/* For an l that is zeroed, or was opened, also in vain. */
void bk_local_close(struct bk_local *l);

/* Whether the socket of a bookie, or of the hub, has a listener. */
bool bk_local_is_up(const struct bk_local *l, int number);

/* Start the bookies, or the hub, that are not up. done(status) comes from the
 * loop: BK_OK, or EUNREACHABLE, reported, if none came up. NULL when out of memory. */
struct bk_starter;
struct bk_starter *bk_starter_new(struct bk_loop *loop, struct bk_local *l,
    bk_done_cb *done, void *arg);
/* Forget it; bookies on their way come up nevertheless. NULL is fine. */
void bk_starter_free(struct bk_starter *st);

/* Its name: "b1", "hub". */
const char *bk_local_name(int number, char name[16]);
/* A process that starts one and writes to *report a byte: 0 when it is
 * ready, else its exit status. Its pid, or -1 with errno. */
pid_t bk_local_spawn(const char *dir, int number, int *report);

#endif
