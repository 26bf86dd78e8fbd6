/*
 * local.h - a user's local cluster, which is used when no cluster is
 * configured. Its bookies and hub start on demand and exit when idle. A program
 * that needs the bookies, including the hub, starts them itself. The cluster's
 * state directory contains:
 *
 *	store        the embedded metadata store
 *	b1, b2, b3   the data and socket of each bookie
 *	start.lock   flock(2): shared by a client while it connects,
 *	             exclusive while bookies are started or stopped
 *	bookie.log   the log of the bookies
 *	hub          the directory of the hub's socket
 *	hub.lock     like start.lock, for the hub
 *	hub.due      when the hub is next needed; see hub_alarm.h
 *	hub.log      the log of the hub
 */
#ifndef BK_LOCAL_H
#define BK_LOCAL_H

#include "loop/core/loop.h"
#include "meta/ledger/ledger_tree.h"

#include <sys/types.h>

#define BK_LOCAL_BOOKIES 3
#define BK_LOCAL_DAEMONS (BK_LOCAL_BOOKIES + 1) /* including the hub */
/* The `number` argument of the functions below selects a local daemon:
 * BK_LOCAL_HUB for the hub, or 1 to BK_LOCAL_BOOKIES for a bookie. */
#define BK_LOCAL_HUB 0

struct bk_local {
	char *dir;
	bool hub; /* Manage the hub instead of the bookies. */
	int lock; /* Descriptor of the lock file, or -1. */
	/* True if bk_local_open() had to create the state directory. */
	bool is_new;
};

/* Return the state directory, which the caller frees: $XDG_STATE_HOME/bk, or
 * else /var/lib/bk for root and ~/.local/state/bk for other users. Returns NULL
 * when out of memory, or with errno 0 if there is no home directory. */
char *bk_local_dir(void);

/* Return "unix:DIR/hub/socket", which the caller frees, or NULL when out of
 * memory. */
char *bk_local_hub_address(const char *dir);

/*
 * Find the state directory, and create it if `make` is true. Then take a shared
 * lock on a file in it; idle daemons do not exit while that lock is held. The
 * hub's lock file is used if l->hub is true, and the bookies' lock file
 * otherwise.
 *
 * Returns BK_OK, or BK_ENONODE if the directory does not exist. The other
 * errors are logged:
 *
 * - BK_ECONFIG: the directory is unusable.
 * - BK_EMOVED: the cluster has moved.
 * - BK_EACCESS: the directory belongs to another user.
 * - BK_EHELD: the wait for the lock timed out.
 */
enum bk_status bk_local_open(struct bk_local *l, bool make);
/* Release the lock that bk_local_open() took to keep idle daemons from exiting.
 * Call this once the metadata store is open, because the bookies also keep
 * running while a client has that store open. */
void bk_local_unlock(struct bk_local *l);
/* Release the resources of *l. This is also safe if *l is zeroed or
 * bk_local_open() failed. */
void bk_local_close(struct bk_local *l);

/* Return whether a local daemon is listening on its socket. `number` is a
 * bookie's number, starting at 1, or BK_LOCAL_HUB. */
bool bk_local_is_up(const struct bk_local *l, int number);

/* bk_starter_new() starts the local bookies that are not running, or the local
 * hub if l->hub is set. It returns NULL when out of memory. When the attempt
 * has ended, the event loop frees the returned object and calls done(). The
 * status is BK_OK, or BK_EUNREACHABLE (already logged) if no daemon started. */
struct bk_starter;
struct bk_starter *bk_starter_new(struct bk_loop *loop, struct bk_local *l,
    bk_done_cb *done, void *arg);
/* Stop waiting for the daemons and free st, which may be NULL, without calling
 * its callback. Daemons that were already spawned keep running. */
void bk_starter_free(struct bk_starter *st);

/* Return the name of a daemon, such as "b1" or "hub". */
const char *bk_local_name(int number, char name[16]);
/* This variable makes a daemon's program act as the helper of bk_local_spawn().
 * Its value is the daemon's directory. */
#define BK_LOCAL_HOME "BK_LOCAL_HOME"
#define BK_LOCAL_READY_FD 3 /* The descriptor to which the helper reports. */
/* Spawn a helper process that starts one daemon. *report becomes a pipe that
 * delivers one byte: 0 when the daemon is ready, or else its exit status.
 * Returns the helper's pid, or -1 with errno. */
pid_t bk_local_spawn(const char *dir, int number, int *report);

/* Ends a message about an unusable state directory. A system service has no home. */
#define BK_SERVICE_ADVICE \
	"; for a service, start bk-cluster or name a cluster in /etc/bk/config"

#endif
