/*
 * bookie_list.h - a snapshot of all bookies of the cluster.
 *
 * The list holds every bookie that has a cookie or is registered. Each
 * registered bookie is queried for its disk space, which also shows whether it
 * responds.
 */
#ifndef LEDGER_BOOKIE_LIST_H
#define LEDGER_BOOKIE_LIST_H

#include "connect/runtime.h"

/* The times that describe a bookie's speed; see bookie_speed.h. */
enum bookie_time {
	BOOKIE_RESPONSE, /* A request and a response of 16 KiB each. */
	BOOKIE_SYNC,     /* A sync of the journal. */
	BOOKIE_READ,     /* A read from a data disk. */
	BOOKIE_TIMES
};

struct bookie_item {
	char id[256];
	bool has_cookie;
	bool registered, writable;
	bool responded; /* The disk space query got a response. */
	/* The disk space query could not connect to the bookie, so the bookie
	 * is shown as down. */
	bool refused;
	/* The bookie is running, but access control, SASL or TLS rejected the
	 * query. */
	bool denied;
	int64_t total, free; /* Disk space in bytes, or -1 if unknown. */
	/* The total without the space that is reserved for root. Percentages refer to
	 * this, as in df(1). */
	int64_t usable;
	int64_t pid;        /* 0 if unknown. */
	char version[32];   /* The bookie's release, or "" if unknown. */
	char address[1100]; /* "host:port", "unix:PATH", or "" if unknown. */
	/* In nanoseconds, or 0 if unknown. bookie_speed_measure() sets them. */
	int64_t times[BOOKIE_TIMES];
	/* The members below are set by bookie_list_read_all(), but not by
	 * bookie_list_read(). */
	unsigned flags; /* The admin flags, a mask of BK_ADMIN_FLAG_* bits. */
	bool on_demand; /* A writer starts this bookie if it is stopped. */
	/* True if starting this bookie on demand would fail, for example
	 * because the bookie's directory or cookie is missing. */
	bool cannot_start;
};

struct bookie_list {
	struct bookie_item *item; /* Sorted by bookie id. */
	size_t n;
};

/* Build the list, which the caller frees with bookie_list_fini(). On failure,
 * return BK_ENOMEM or the error of the metadata store, and leave the list
 * empty. */
enum bk_status bookie_list_read(struct bk_runtime *s, struct bookie_list *l);
/* Like bookie_list_read(), but also read the admin flags. The list also
 * includes the local bookies that do not exist yet but would be created on
 * demand. */
enum bk_status bookie_list_read_all(struct bk_runtime *s,
    struct bookie_list *l);
/* A bookie is usable if a writer can place a new ledger on it. Both functions
 * below need a list from bookie_list_read_all(). */
bool bookie_is_usable(const struct bookie_item *b);
int bookie_list_count_usable(const struct bookie_list *l);
void bookie_list_fini(struct bookie_list *l);
/* Return the bookie with this id, or NULL. */
struct bookie_item *bookie_list_find(const struct bookie_list *l,
    const char *id);
/* Return the usage of a disk in percent, rounded up as by df(1), or 0 if it is unknown. */
int disk_percent(int64_t free_bytes, int64_t usable);
/* Report that no bookie has this id, and return the exit status. */
int bookie_report_unknown(const char *id);
/* Return the state to display: "up", "down", or "silent" for a registered
 * bookie that did not respond in time. */
const char *bookie_state(const struct bookie_item *b);

#endif
