/*
 * early_web.h - serves the hub's HTTP endpoints while the hub waits for the
 * metadata store.
 *
 * The hub's event loop belongs to its session, which does not exist until the
 * store responds. Until then, a thread with its own loop responds to health
 * checks: the hub is live, is not ready, and has no metrics of its own.
 */
#ifndef HUB_EARLY_WEB_H
#define HUB_EARLY_WEB_H

#include "daemon/sockets.h"

struct early_web;

/* Start serving the sockets. Return NULL if there are none, or if resources are
 * lacking; requests then wait in the listen backlog. */
struct early_web *early_web_start(const struct bk_sockets *sockets);
/* Stop serving and free `w`, which may be NULL. The sockets stay open. */
void early_web_stop(struct early_web *w);

#endif
