/*
 * hubs.h - the hubs a program talks to, found and opened: those that HUB or
 * --hub names; else those listed in the cluster's store, watched; else, with
 * nothing configured, one on this machine that is started on demand over the
 * embedded store and leaves when idle (local.h).
 */
#ifndef BK_HUBS_H
#define BK_HUBS_H

#include "client/hub/hub.h"

/* A line of an option table; text is a const char * that holds NULL. */
/* clang-format off */
#define BK_HUBS_OPT(text) \
	{0, "hub", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &(text), \
	    .arg = "ADDR,...", .help = "hubs to use: tcp://HOST:PORT or unix:PATH", \
	    .env = "HUB"}
/* clang-format on */

struct bk_hubs_config {
	const char *hub;       /* of BK_HUBS_OPT, or NULL */
	const char *cluster;   /* as in struct bk_session_config */
	const char *auth_file; /* the same */
	int64_t patience;      /* the rest as in struct bk_hub_config */
	size_t window_messages;
	size_t window_bytes;
	bool look; /* only see where they are: start and open none */
};

struct bk_hubs {
	struct bk_loop *loop; /* the program's */
	struct bk_hub *hub;   /* NULL: it was only looked */
	/* Where it began, as in struct bk_hub_config; valid until the loop
	 * turns. */
	const char *const *addresses;
	size_t naddresses;
};

/*
 * Find them; runs the loop until it is known where to begin. What comes later
 * (hubs that come and go, a local one to be started again) is seen to here: the
 * need() of events is not used; the others may be NULL, and trouble is then warned
 * of here. events are copied. BK_OK, or the reason, already reported with one clear
 * line (ECONFIG: hub is no list of addresses; EUNREACHABLE: the cluster has no
 * hub, or none could be started; those of bk_session_open()); *hubs is NULL
 * then.
 */
enum bk_status bk_hubs_open(const struct bk_hubs_config *config,
    const struct bk_hub_events *events, void *arg, struct bk_hubs **hubs);
/* Everything on the hub and the loop must be freed before. NULL is fine. */
void bk_hubs_close(struct bk_hubs *h);

#endif
