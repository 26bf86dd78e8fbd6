/*
 * activate.h - makes inetd or systemd start this machine's bookie or hub.
 *
 * A daemon that has never run is not registered in the metadata store. A client
 * of the configured cluster therefore tries the daemon's "listen" addresses. With
 * the system's configuration, the default is the port of the supplied socket
 * units and inetd lines.
 */
#ifndef BK_ACTIVATE_H
#define BK_ACTIVATE_H

#include "meta/bookie/registry.h"
#include "meta/hub/hub_tree.h"

/* Connect to this machine's bookie unless `registry` lists it, and block until it
 * has accepted the connection. `registry` may be NULL; otherwise also wait for
 * the bookie's registration. */
void bk_activate_bookie(struct bk_env *env, const char *cluster,
    const struct bk_registry *registry);
/* Connect to a bookie that stays registered while it is stopped, and block until
 * it has accepted the connection. */
void bk_activate_endpoint(struct bk_env *env, const struct bk_endpoint *e);
/* If the region has had a hub but `hubs` is empty, connect to this machine's hub
 * and block until it has registered. */
void bk_activate_idle_hub(const struct bk_tree *tree, const char *cluster,
    const struct bk_hub_list *hubs);
/* Return the address of this machine's hub if its socket accepts connections, or
 * NULL. The caller frees the address. */
char *bk_activate_hub(const char *cluster);

#endif
