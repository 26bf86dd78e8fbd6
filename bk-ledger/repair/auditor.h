/*
 * auditor.h - the cluster is looked over again and again, by one of all that
 * run (metadata.md 7.1, 7.3): when a bookie has been lost for some time, once a
 * day in any case, when it is asked for; and once a week every ledger is
 * checked.
 */
#ifndef BK_AUDITOR_H
#define BK_AUDITOR_H

#include "bk-ledger/repair/audit.h"

struct bk_auditor_options {
	const char *who;        /* for people */
	int64_t delay;          /* ns a bookie may be away, where the cluster
	                           does not say */
	int64_t audit_interval; /* ns */
	int64_t check_interval; /* ns; 0: every ledger is never checked */
	int64_t (*wall)(void);  /* ms since the epoch */
};

struct bk_auditor_events {
	void (*elected)(void *arg, bool auditor);
	/* Bookies are away: they are waited for; or none is. */
	void (*away)(void *arg, size_t bookies);
	/* A look at the cluster, or a check of all ledgers, has ended. */
	void (*audited)(void *arg, enum bk_status status, size_t ledgers,
	    size_t marked);
	void (*checked)(void *arg, enum bk_status status, size_t ledgers,
	    size_t marked);
	void (*unreadable)(void *arg, int64_t ledger_id);
};

struct bk_auditor;
/* Runs until freed. options and events are kept by reference. NULL when out of
 * memory. */
struct bk_auditor *bk_auditor_new(struct bk_client *c,
    const struct bk_auditor_options *options,
    const struct bk_auditor_events *events, void *arg);
/* The list of bookies has changed. */
void bk_auditor_bookies_changed(struct bk_auditor *a);
/* The store has a new session. */
void bk_auditor_renew(struct bk_auditor *a);
/* The vote is given back, before the store is closed. NULL is fine. */
void bk_auditor_free(struct bk_auditor *a);

#endif
