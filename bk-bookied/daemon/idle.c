/*
 * idle.c - checks periodically whether the bookie is idle.
 *
 * With the embedded metadata store, each check also looks for connected
 * clients. Every metadata session has a file, so a session file that belongs to
 * no registered bookie reveals a client.
 */
#include "bk-bookied/daemon/idle.h"
#include "base/file/dir.h"
#include "base/file/own_file.h"
#include "base/xalloc.h"
#include "bk-bookied/daemon/admin_socket.h"
#include "bk-bookied/server/serve.h"
#include "bk-bookied/store/store.h"
#include "meta/bookie/registry.h"
#include "meta/ledger/tree.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#define CHECK_INTERVAL_MIN (20 * BK_MS)
#define CHECK_INTERVAL_MAX (1 * BK_SECOND)
/* The most bookies that the idle check can track. An embedded cluster normally
 * has three, but --local can start more. */
#define BOOKIES_MAX 128

struct peer_bookie {
	uint64_t session;
	/* The directory that holds the other bookie's admin socket, or "" if it
	 * is unknown. */
	char dir[256];
};

struct idle {
	struct idle_config config;
	int store_dir; /* A descriptor of config.store_dir, or -1. */
	struct bk_fiber *fiber;
	int64_t used; /* Monotonic time of the last activity, in ns. */
	/* Descriptor of the file start.lock while this bookie has it locked to
	 * keep new clients out, or -1. */
	int lock;
	struct peer_bookie peers[BOOKIES_MAX];
	size_t npeers;
};

static void
release_lock(struct idle *i)
{
	if (i->lock != -1)
		(void)close(i->lock);
	i->lock = -1;
}

/* Functions for the idle checks that apply only to the embedded metadata
 * store. */

static bool
is_bookie(const struct idle *i, uint64_t session)
{
	size_t n;

	/* Test for this bookie's own session separately, because i->peers may
	 * lack it. The sessions in i->peers are the owners of ephemeral
	 * registration nodes, but with --stay-listed a bookie's node is
	 * persistent and has no owner. */
	if (session == bk_meta_session(i->config.tree->meta))
		return (true);
	for (n = 0; n < i->npeers; n++)
		if (session != 0 && i->peers[n].session == session)
			return (true);
	return (false);
}

/* Return whether a client, as opposed to a bookie, has a session with the
 * embedded store. Each session has a file named after its id. A file with any
 * other name belongs to a client that is still connecting. */
static bool
has_client_session(const struct idle *i)
{
	char path[PATH_MAX];
	const char *name;
	DIR *d;
	bool found = false;
	int r = 0,
	    n = snprintf(path, sizeof(path), "%s/sessions",
		i->config.store_dir);

	if (n < 0 || (size_t)n >= sizeof(path) || (d = opendir(path)) == NULL)
		return (true);
	while (!found && (r = bk_dir_next(d, &name)) == 1)
		found = strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
		    !is_bookie(i, strtoull(name, NULL, 16));
	(void)closedir(d);
	return (found || r == -1);
}

/* Try to lock the file start.lock, which makes new clients of the local cluster
 * wait. Do not block. Return true if the lock was taken. Also return true if
 * the file cannot be opened, because clients need the same file to start the
 * cluster's bookies. */
static bool
take_lock(struct idle *i)
{
	char path[PATH_MAX];
	int n = snprintf(path, sizeof(path), "%s/../start.lock",
	    i->config.store_dir);

	if (n < 0 || (size_t)n >= sizeof(path))
		return (false);
	i->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return (i->lock == -1 || flock(i->lock, LOCK_EX | LOCK_NB) == 0);
}

/* Store in f->dir the directory of the Unix socket that another bookie
 * advertises. That bookie's admin socket is expected in the same directory. */
static void
note_dir(struct peer_bookie *f, const struct bk_service_info *info)
{
	const struct bk_endpoint *e = bk_service_endpoint(info);
	const char *slash;

	if (e == NULL || strcmp(e->protocol, "bookie-unix") != 0 ||
	    info->pid == getpid() || (slash = strrchr(e->host, '/')) == NULL)
		return;
	(void)snprintf(f->dir, sizeof(f->dir), "%.*s", (int)(slash - e->host),
	    e->host);
}

/* Add the bookies of one list to i->peers. `prefix` is "" or "/readonly". */
static enum bk_status
list_bookies(struct idle *i, const char *prefix)
{
	const struct bk_tree *tree = i->config.tree;
	char path[BK_PATH_MAX + 1];
	struct bk_service_info info;
	struct bk_node list, node;
	enum bk_status status;

	bk_tree_path(tree, path, "/available%s", prefix);
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, &list);
	for (size_t n = 0; n < list.nchildren && i->npeers < BOOKIES_MAX &&
	     (status == BK_OK || status == BK_ENONODE);
	     n++) {
		struct peer_bookie *f = &i->peers[i->npeers];
		const char *id = list.children[n];

		if (strcmp(id, "readonly") == 0)
			continue;
		bk_tree_path(tree, path, "/available%s/%s", prefix, id);
		if ((status = bk_node_get(tree->meta, path, BK_NO_WATCH,
			 &node)) != BK_OK)
			continue;
		*f = (struct peer_bookie){.session = node.stat.owner};
		if (bk_service_info_decode(node.data, id, &info) == BK_OK)
			note_dir(f, &info);
		i->npeers++;
		bk_node_fini(&node);
	}
	bk_node_fini(&list);
	return (status == BK_ENONODE ? BK_OK : status);
}

static bool
note_use(struct idle *i, bool is_used)
{
	if (is_used)
		i->used = bk_clock_now();
	return (is_used);
}

/* Return whether the embedded store is known to have no client. */
static bool
is_store_unused(struct idle *i)
{
	i->npeers = 0;
	if (list_bookies(i, "") != BK_OK ||
	    list_bookies(i, "/readonly") != BK_OK)
		return (false);
	/* If the store was replaced, start.lock and the admin sockets may belong
	 * to a new cluster. The bookie exits when it notices the replacement. */
	return (!note_use(i,
	    bk_own_file_at(i->store_dir, AT_FDCWD, i->config.store_dir) == 0 ||
		has_client_session(i)));
}

static bool
has_timed_out(struct idle *i)
{
	struct bk_conn_set *conns = server_connections(i->config.server);
	bool is_local = i->config.store_dir != NULL;
	struct store_compaction c;

	store_compaction(i->config.storage, &c);
	i->used = MAX(i->used, server_last_activity(i->config.server));
	if (note_use(i, conns->n > 0 || c.is_recompressing) ||
	    (is_local && !is_store_unused(i)) ||
	    bk_clock_now() - i->used < i->config.time)
		return (false);
	/* Check for clients once more when start.lock keeps new ones out. A
	 * client may have connected just before the lock was taken. */
	if (is_local && (!take_lock(i) || !is_store_unused(i)))
		return (false);
	bk_conn_set_drain(conns);
	return (!note_use(i, conns->n > 0));
}

static void
idle_main(void *arg)
{
	struct idle *i = arg;
	int64_t pause = MIN(MAX(i->config.time / 4, CHECK_INTERVAL_MIN),
	    CHECK_INTERVAL_MAX);

	do {
		release_lock(i);
		if (bk_sleep(i->config.tree->meta->env, pause) != BK_OK)
			return;
	} while (!has_timed_out(i));
	for (size_t n = 0; n < i->npeers; n++)
		if (i->peers[n].dir[0] != '\0')
			(void)admin_send_exit(i->peers[n].dir);
	i->config.leave(i->config.arg);
}

struct idle *
idle_new(const struct idle_config *config)
{
	struct idle *i = xcalloc(1, sizeof(*i));

	i->config = *config;
	i->used = bk_clock_now();
	i->lock = -1;
	if (bk_fiber_start(config->tree->meta->env, &i->fiber, idle_main, i) !=
	    BK_OK) {
		free(i);
		return (NULL);
	}
	i->store_dir = config->store_dir != NULL ?
	    open(config->store_dir, O_PATH | O_CLOEXEC) :
	    -1;
	return (i);
}

void
idle_stop(struct idle *i)
{
	bk_fiber_cancel(&i->fiber);
}

void
idle_free(struct idle *i)
{
	if (i == NULL)
		return;
	idle_stop(i);
	if (i->store_dir != -1)
		(void)close(i->store_dir);
	free(i);
}
