/* runtime_impl.h - the state that runtime.c and runtime_bookies.c share. */
#ifndef BK_RUNTIME_IMPL_H
#define BK_RUNTIME_IMPL_H

#include "client/name/early_log.h"
#include "connect/cluster.h"
#include "connect/local.h"
#include "connect/runtime.h"
#include "meta/store/node.h"

struct bk_runtime_impl {
	/* The public part of this struct. It must be the first member, so that
	 * a pointer to it can be cast to the whole struct. */
	struct bk_runtime s;
	struct bk_runtime_config config;
	struct bk_cluster_uri uri;
	/* A descriptor of the embedded metadata store's directory, or -1. */
	int store_dir;
	struct bk_local local;
	struct bk_cluster cluster;
	struct bk_early_log first_log;
	bool lost;       /* The metadata store is disconnected. */
	bool has_warned; /* The current outage has been reported. */
	/* The children are the ids of the bookies that have a peers file, once
	 * rights.c has read them. */
	struct bk_node restricted;
	bool restricted_known;
	/* The client keeps one copy by default, until a second bookie joins. */
	bool has_one_bookie;
	struct bk_ledger_params defaults; /* The program may override them. */
	bool is_stopping;                 /* See bk_runtime_stop_starting(). */
	struct bk_starter *starter;
	/* `starter` has finished, and the registry has first been read. */
	struct bk_event started, listed;
};

static inline struct bk_runtime_impl *
bk_runtime_of(struct bk_runtime *s)
{
	return ((struct bk_runtime_impl *)s);
}

/* These functions, in runtime_bookies.c, set up and close a runtime's access to
 * the bookies. */
void bk_runtime_watch_bookies(struct bk_runtime_impl *in);
enum bk_status bk_runtime_open_bookies(struct bk_runtime_impl *in);
enum bk_status bk_runtime_open_client(struct bk_runtime_impl *in);
/* Adopt the default quorums of a gate, whose cluster may have grown. */
void bk_runtime_reconnected(struct bk_runtime_impl *in);
void bk_runtime_close_bookies(struct bk_runtime_impl *in);
/* Return how long one step of opening the runtime may wait for the metadata
 * store. */
int64_t bk_runtime_step_limit(const struct bk_runtime_impl *in);

#endif
