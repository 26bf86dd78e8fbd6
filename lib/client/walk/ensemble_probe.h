/*
 * ensemble_probe.h - finds out whether any bookie of an open ledger responds. A wait
 * for new entries cannot tell that from an idle writer.
 */
#ifndef BK_ENSEMBLE_PROBE_H
#define BK_ENSEMBLE_PROBE_H

#include "client/walk/log_walk.h"

/* The caller zeroes this struct, and sets its first three members. */
struct bk_ensemble_probe {
	struct bk_client *client;
	/* Gets BK_OK at the first response, or the last error if there is none. */
	bk_done_cb *done;
	void *arg;
	uint64_t tickets[BK_ENSEMBLE_MAX];
	size_t sent, failed;
};

/* Query the ledger's last ensemble, unless an earlier query is still pending. */
void bk_ensemble_probe_send(struct bk_ensemble_probe *p,
    const struct bk_ledger_meta *m);
void bk_ensemble_probe_cancel(struct bk_ensemble_probe *p);

#endif
