/*
 * membership.h - the bookie's session with the metadata store. It opens the store
 * at startup, keeps the bookie registered and deregisters it at shutdown.
 */
#ifndef BOOKIE_MEMBERSHIP_H
#define BOOKIE_MEMBERSHIP_H

#include "meta/bookie/registry.h"

#include <stdint.h>

struct membership;

struct membership_config {
	const char *cluster;     /* The cluster, in BK_CLUSTER syntax. */
	const char *auth_file;   /* ZooKeeper credentials file, or NULL. */
	int64_t session_timeout; /* Metadata session timeout, in ns. */
	int64_t connect_timeout; /* Time limit for connecting, in ns. */
	/*
	 * Called when the metadata store fails permanently. The bookie must
	 * then exit.
	 */
	void (*failed)(void *arg, enum bk_status status);
	/* Called after the connection to the metadata store is restored. May be
	 * NULL. */
	void (*reconnected)(void *arg);
	void *arg;
};

/* Connect to the metadata store and open the cluster's metadata tree. An empty
 * embedded store is initialized first. This runs the event loop until the tree
 * is open. Return BK_OK, BK_ECANCELED if the loop was stopped, or an error that
 * has been logged. */
enum bk_status membership_open(struct bk_loop *loop,
    const struct membership_config *config, struct membership **membership);
/* Close the session, which removes its ephemeral registration. s may be
 * NULL. */
void membership_close(struct membership *s);

const struct bk_tree *membership_tree(const struct membership *s);
/* Return the cluster's instance id, or NULL if it has none. */
const char *membership_instance(const struct membership *s);
/* Return whether the cluster uses the embedded metadata store. */
bool membership_is_local(const struct membership *s);
/* Return the directory of the embedded store, or NULL with ZooKeeper. */
const char *membership_store_dir(const struct membership *s);

/* Return whether the metadata store is currently reachable. */
bool membership_is_connected(const struct membership *s);

/* Register the bookie in the metadata store, and register it again whenever the
 * metadata session expires. If `stays` is true, the registration remains after
 * the session ends. This function runs the event loop until the bookie is
 * registered, or until a registration from the bookie's previous run is found.
 * The result is as for membership_open(). */
enum bk_status membership_register(struct membership *s, const char *bookie_id,
    const struct bk_service_info *info, bool readonly, bool stays);
/* Move the bookie between the lists of writable and read-only bookies. */
void membership_set_readonly(struct membership *s, bool readonly);
/* Advertise that `free_bytes` of the disks' `total` bytes are left for entries. Every
 * client reads the registration again after a change, so small changes are ignored. */
void membership_set_space(struct membership *s, int64_t free_bytes,
    int64_t total);
/* Deregister the bookie, blocking. A registration that stays is kept. */
void membership_deregister(struct membership *s);

#endif
