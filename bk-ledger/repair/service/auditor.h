/*
 * auditor.h - decides when the cluster is audited and checked.
 *
 * Every repair service takes part in an election, and only the winner acts as
 * the auditor. An audit (audit.h) looks for ledgers on lost bookies. It runs on
 * request, every audit_interval, and when a bookie has been down for longer
 * than the lost-delay setting. A full check (full_check.h) examines the
 * replicas of every ledger, and runs every check_interval. Both only mark
 * ledgers as under-replicated; repair workers do the copying.
 */
#ifndef LEDGER_AUDITOR_H
#define LEDGER_AUDITOR_H

#include "bk-ledger/repair/service/audit.h"

struct auditor_options {
	const char *who; /* Identifies this process in the election. */
	/* Nanoseconds that a bookie may be down before it counts as lost. The
	 * cluster's lost-delay setting overrides this. */
	int64_t delay;
	int64_t audit_interval; /* In nanoseconds. */
	int64_t check_interval; /* In nanoseconds; 0 disables full checks. */
	int64_t (*wall)(void);  /* Returns milliseconds since the epoch. */
	struct delays *delays;  /* For the full checks; may be NULL. */
};

struct auditor_events {
	void (*elected)(void *arg, bool auditor);
	/* Called when the number of down bookies changes, even to 0. */
	void (*bookies_down)(void *arg, size_t bookies);
	/* Called when an audit (`audited`) or a full check (`checked`) has
	 * ended. */
	void (*audited)(void *arg, enum bk_status status, size_t ledgers,
	    size_t marked);
	void (*checked)(void *arg, enum bk_status status, size_t ledgers,
	    size_t marked);
	void (*unreadable)(void *arg, int64_t ledger_id);
};

struct auditor;
/* Join the election and run until freed. options and events must outlive the auditor.
 * Return NULL if its fiber cannot be started. */
struct auditor *auditor_new(struct bk_client *c,
    const struct auditor_options *options, const struct auditor_events *events,
    void *arg);
/* Return this service's record of outages, which it keeps even while it is not
 * elected. */
const struct outages *auditor_outages(const struct auditor *a);
/* Call this when the set of registered bookies changes. */
void auditor_bookies_changed(struct auditor *a);
/* Call this when the metadata store has a new session, to rejoin the
 * election. */
void auditor_renew(struct auditor *a);
/* Leave the election and free `a`, which may be NULL. Call this before closing
 * the metadata store. */
void auditor_free(struct auditor *a);

#endif
