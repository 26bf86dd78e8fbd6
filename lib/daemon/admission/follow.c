/* follow.c - follows the list of admitted keys, and enforces it. */
#include "daemon/admission/follow.h"

#include "base/log/log.h"
#include "meta/admission/admitted.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* The store is asked this often, to notice an outage. */
#define CHECK_INTERVAL BK_SECOND
/* The list counts as current for this long after the store's last response. */
#define CURRENT_FOR (3 * BK_SECOND)
/* A gate uses its list only for this long after that response. Its session lasts longer,
 * so "revoke" sees every gate that accepts admitted keys. */
#define GATE_USES_FOR (6 * BK_SECOND)
/* The version of a list whose narrowed rights are not stored yet. No node has it. */
#define NOT_STORED (-1)

struct bk_admission {
	struct bk_tree tree;
	struct bk_trust *trust;
	struct bk_key_source source;
	char path[BK_PATH_MAX + 1]; /* The list's node. */
	/* This daemon's child of that node. */
	char confirmation[BK_PATH_MAX + 1];
	char file[PATH_MAX]; /* The copy on disk, or "". */
	struct bk_admitted list;
	struct bk_peer_line *peers; /* The keys in force, sorted by key. */
	size_t npeers;
	struct bk_fiber *fiber;
	struct bk_event wakeup;
	uint64_t session; /* The session that has created `confirmation`. */
	uint64_t seen_in; /* The latest session in which the node existed. */
	int32_t version;  /* The version of the node that is enforced. */
	uint64_t zxid; /* The last change of the node that is fully handled. */
	/* When the list was last known to be current, or 0. */
	int64_t checked_at;
	bool is_gate;
	bool is_watching;
	bool has_changed; /* The watch has fired since `checked_at`. */
	bool is_unused;   /* The metadata store has no list. */
	bool is_stale; /* `list` has revocations that are not fully handled. */
};

/* The functions below are the callbacks of the key source. */

static int
by_key(const void *a, const void *b)
{
	return (memcmp(((const struct bk_peer_line *)a)->key,
	    ((const struct bk_peer_line *)b)->key, BK_PUBLIC_KEY));
}

static bool
was_checked_within(const struct bk_admission *a, int64_t ns)
{
	return (a->checked_at != 0 &&
	    bk_meta_now(a->tree.meta) - a->checked_at < ns);
}

/* An embedded store cannot be cut off, so the watch reports the creation of the list. */
static bool
needs_checks(const struct bk_admission *a)
{
	return (!a->is_unused || a->tree.meta->dir == NULL);
}

static const struct bk_peer_line *
find_peer(const struct bk_admission *a, const uint8_t *key)
{
	struct bk_peer_line wanted = {0};

	memcpy(wanted.key, key, BK_PUBLIC_KEY);
	return (a->npeers > 0 ?
		bsearch(&wanted, a->peers, a->npeers, sizeof(wanted), by_key) :
		NULL);
}

/* A gate that returns from an outage must not serve a key that was revoked meanwhile. */
static const struct bk_peer_line *
find(void *arg, const uint8_t *key)
{
	const struct bk_admission *a = arg;

	if (a->is_gate && !was_checked_within(a, GATE_USES_FOR))
		return (NULL);
	return (find_peer(a, key));
}

static enum bk_absence
why_absent(void *arg, const uint8_t *key)
{
	const struct bk_admission *a = arg;
	bool is_current =
	    !needs_checks(a) || was_checked_within(a, CURRENT_FOR);

	if (bk_admitted_is_revoked(&a->list, key))
		return (BK_KEY_REVOKED);
	if (!is_current || a->has_changed)
		return (BK_KEY_UNDECIDED);
	return (
	    a->is_unused && !a->is_gate ? BK_KEY_UNKNOWN : BK_KEY_UNADMITTED);
}

/* The first connection with a machine's new key revokes its older keys. */
static void
on_connected(void *arg, const uint8_t *key)
{
	struct bk_admission *a = arg;
	const struct bk_peer_line *peer = find_peer(a, key);
	size_t before = a->list.nrevoked;

	if (peer != NULL)
		(void)bk_admitted_revoke(&a->list, peer->name, key);
	if (a->list.nrevoked > before) {
		a->is_stale = true;
		bk_event_signal(&a->wakeup);
	}
}

/* The functions below put a list into force. */

static void
free_peers(struct bk_peer_line *peers, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(peers[i].name);
		bk_rights_fini(&peers[i].rights);
	}
	free(peers);
}

/* Returns BK_EINVAL for rights that this release does not understand. */
static enum bk_status
make_peer(struct bk_admission *a, const struct bk_admitted_key *k,
    struct bk_peer_line *peer)
{
	const struct bk_peer_line *old = find_peer(a, k->key);
	char text[BK_ADMITTED_RIGHTS_MAX + 1];
	const char *ignored;

	*peer = (struct bk_peer_line){.kind = BK_PEER_KEY};
	memcpy(peer->key, k->key, BK_PUBLIC_KEY);
	if (snprintf(text, sizeof(text), "%s", k->rights) >= (int)sizeof(text))
		return (BK_EINVAL);
	if (bk_rights_parse_for(&peer->rights, k->name, text, &ignored) == -1)
		return (errno == EINVAL ? BK_EINVAL : BK_ENOMEM);
	/* Without `own`, the rights could be empty, which would mean all rights. */
	if (peer->rights.host == NULL ||
	    (peer->name = strdup(k->name)) == NULL) {
		bool lacks_own = peer->rights.host == NULL;

		bk_rights_fini(&peer->rights);
		return (lacks_own ? BK_EINVAL : BK_ENOMEM);
	}
	peer->since =
	    old != NULL && bk_rights_equal(&old->rights, &peer->rights) ?
	    old->since :
	    bk_trust_epoch(a->trust) + 1;
	return (BK_OK);
}

static enum bk_status
enforce(struct bk_admission *a)
{
	struct bk_peer_line *peers = calloc(a->list.nkeys + 1, sizeof(*peers));
	enum bk_status status = peers != NULL ? BK_OK : BK_ENOMEM;
	size_t n = 0;

	for (size_t i = 0; status != BK_ENOMEM && i < a->list.nkeys; i++)
		if ((status = make_peer(a, &a->list.keys[i], &peers[n])) ==
		    BK_OK)
			n++;
		else if (status == BK_EINVAL)
			bk_log(BK_LOG_WARNING,
			    "machine %s is refused, because this release does not know its rights '%s'",
			    a->list.keys[i].name, a->list.keys[i].rights);
	if (status == BK_ENOMEM) {
		free_peers(peers, n);
		return (status);
	}
	qsort(peers, n, sizeof(*peers), by_key);
	free_peers(a->peers, a->npeers);
	a->peers = peers;
	a->npeers = n;
	bk_trust_source_changed(a->trust);
	/* In this order, a crash cannot make an old copy pass for a recent one. */
	if (*a->file != '\0' &&
	    (bk_admitted_save(a->file, &a->list) == -1 ||
		bk_admitted_save_origin(a->file, &a->list) == -1))
		bk_log(BK_LOG_WARNING, "%s: cannot save the admitted keys: %s",
		    a->file, strerror(errno));
	return (BK_OK);
}

/* The functions below follow the metadata store. */

static void
on_watch(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_admission *a = arg;

	(void)event;
	(void)path;
	a->is_watching = false;
	a->has_changed = true;
	bk_event_signal(&a->wakeup);
}

static void
note_checked(struct bk_admission *a)
{
	a->checked_at = bk_meta_now(a->tree.meta);
	a->has_changed = !a->is_watching;
}

/* Create the empty confirmation. This precedes the reading of the list, so a command
 * either sees the daemon and waits for it, or has stored its change in time. */
static enum bk_status
announce(struct bk_admission *a)
{
	enum bk_status status =
	    bk_node_remove(a->tree.meta, a->confirmation, BK_ANY_VERSION);

	if (status == BK_OK || status == BK_ENONODE)
		status = bk_node_create(a->tree.meta, a->confirmation,
		    (struct bk_bytes){0}, BK_NODE_EPHEMERAL, NULL);
	a->session = status == BK_OK ? bk_meta_session(a->tree.meta) : 0;
	return (status);
}

/* A store may answer the first read before it reports its session. */
static bool
is_announced(const struct bk_admission *a)
{
	return (a->session != 0 && a->session == bk_meta_session(a->tree.meta));
}

static enum bk_status
confirm(struct bk_admission *a)
{
	enum bk_status status;
	char text[16];

	(void)snprintf(text, sizeof(text), "%" PRId32, a->version);
	status = bk_node_set(a->tree.meta, a->confirmation, bk_text_bytes(text),
	    BK_ANY_VERSION, NULL);
	if (status == BK_ENONODE)
		a->session = 0;
	return (status);
}

/* Return whether the stored list was created or restored after the daemon read its own. Only
 * then are its grants newer than the daemon's list. */
static bool
has_begun_anew(const struct bk_admission *a, const struct bk_admitted *stored)
{
	return (stored->created_ms != a->list.created_ms ||
	    stored->restores > a->list.restores);
}

/* Return whether the stored list may be a restored one, instead of a later version of the
 * daemon's. A copy of unknown origin is no evidence of that. */
static bool
may_be_restored(const struct bk_admission *a, const struct bk_admitted *stored)
{
	if (a->list.version == NOT_STORED)
		return (true);
	return (a->list.created_ms != 0 &&
	    (has_begun_anew(a, stored) || stored->version <= a->list.version));
}

/* Give the daemon's list the rights that were granted after the restore, so that they stay. */
static enum bk_status
accept_grants(struct bk_admission *a, const struct bk_admitted *stored)
{
	bk_grants_forget(&a->list);
	return (has_begun_anew(a, stored) ? bk_grants_take(&a->list, stored) :
					    BK_OK);
}

static void
on_narrowed(void *arg, const struct bk_admitted_key *k)
{
	struct bk_admitted *stored = arg;

	stored->version = NOT_STORED;
	bk_log(BK_LOG_NOTICE,
	    "reduces the rights of %s to '%s', because the restored metadata gives it more than this server's saved list",
	    k->name, k->rights);
}

/* Reduce both lists to their common rights. The daemon's own list is included, because it may
 * supply a machine's newer key. */
static enum bk_status
narrow_restored(struct bk_admission *a, struct bk_admitted *stored)
{
	enum bk_status status = accept_grants(a, stored);

	if (status == BK_OK)
		status = bk_admitted_narrow(&a->list, stored, NULL, NULL);
	return (status == BK_OK ?
		bk_admitted_narrow(stored, &a->list, on_narrowed, stored) :
		status);
}

/* Only a revocation removes a key, so a store that lacks a known key has gone back in time.
 * Bookies and hubs may be on any machine, and therefore restore only revocations. */
static enum bk_status
add_known(const struct bk_admission *a, struct bk_admitted *stored)
{
	return (a->is_gate ? bk_admitted_merge(stored, &a->list) :
			     bk_admitted_take_revocations(stored, &a->list));
}

/* The stored list may have changed again since the daemon narrowed it. */
static enum bk_status
write_back(void *arg, struct bk_admitted *stored)
{
	struct bk_admission *a = arg;

	if (a->list.version == NOT_STORED &&
	    (accept_grants(a, stored) != BK_OK ||
		bk_admitted_narrow(stored, &a->list, NULL, NULL) != BK_OK))
		return (BK_ENOMEM);
	return (add_known(a, stored));
}

/* Enforce the stored list together with what this daemon knows, and store what the list
 * lacks. */
static enum bk_status
adopt(struct bk_admission *a)
{
	struct bk_admitted fresh;
	enum bk_status status;
	size_t nrevoked, nkeys;

	/* The list on a ZooKeeper server that lags would look like a restored one. */
	bk_meta_sync(a->tree.meta, a->tree.root, bk_meta_ignore, NULL);
	status = bk_admitted_read(&a->tree, &fresh);
	nrevoked = fresh.nrevoked;
	a->version = fresh.version;
	if (status == BK_OK && may_be_restored(a, &fresh))
		status = narrow_restored(a, &fresh);
	/* A daemon that finds no list must still recognize one that is restored later. */
	if (status == BK_ENONODE)
		fresh.version = NOT_STORED;
	/* The old origin decides which grants are new, until the narrowed list is stored. */
	if (fresh.version == NOT_STORED) {
		fresh.created_ms = a->list.created_ms;
		fresh.restores = a->list.restores;
	}
	if (status == BK_OK || status == BK_ENONODE)
		status = bk_admitted_take_revocations(&fresh, &a->list);
	nkeys = fresh.nkeys;
	if (status != BK_OK || (status = add_known(a, &fresh)) != BK_OK) {
		bk_admitted_fini(&fresh);
		return (status);
	}
	for (size_t i = nkeys; i < fresh.nkeys; i++)
		bk_log(BK_LOG_NOTICE,
		    "admits %s again, because the metadata has lost its key",
		    fresh.keys[i].name);
	bk_admitted_fini(&a->list);
	a->list = fresh;
	a->is_stale = false;
	note_checked(a);
	if ((status = enforce(a)) != BK_OK)
		return (status);
	if (a->list.nrevoked > nrevoked || a->list.nkeys > nkeys ||
	    a->list.version == NOT_STORED) {
		status = bk_admitted_update(&a->tree, write_back, a, &fresh);
		bk_admitted_fini(&fresh);
	}
	return (status);
}

/* The list was deleted during this session, so the cluster is being destroyed, and nothing
 * may be written back. Only the revocations outlast the cluster. */
static enum bk_status
forget_keys(struct bk_admission *a)
{
	struct bk_admitted rest = {0};
	enum bk_status status;

	a->session = 0;
	note_checked(a);
	if (a->list.nkeys == 0)
		return (BK_OK);
	if ((status = bk_admitted_take_revocations(&rest, &a->list)) != BK_OK) {
		bk_admitted_fini(&rest);
		return (status);
	}
	bk_admitted_fini(&a->list);
	a->list = rest;
	return (enforce(a));
}

static enum bk_status
check(struct bk_admission *a)
{
	struct bk_watch watch = {a->is_watching ? NULL : on_watch, a};
	enum bk_status status, announced = BK_OK;
	struct bk_node_stat stat;
	bool exists;

	a->is_watching = true;
	status = bk_node_exists(a->tree.meta, a->path, watch, &stat);
	if (!(exists = status == BK_OK) && status != BK_ENONODE) {
		a->is_watching &= watch.fn == NULL;
		return (status);
	}
	a->is_unused = !exists && a->list.nkeys + a->list.nrevoked == 0;
	if (a->is_unused) {
		note_checked(a);
		return (BK_OK);
	}
	if (exists)
		a->seen_in = bk_meta_session(a->tree.meta);
	else if (a->seen_in != 0 && a->seen_in == bk_meta_session(a->tree.meta))
		return (forget_keys(a));
	if (exists && !is_announced(a)) {
		announced = announce(a);
	} else if (exists && stat.modified_zxid == a->zxid && !a->is_stale) {
		note_checked(a);
		return (BK_OK);
	}
	/* A store that refuses writes must not keep the list from being enforced. */
	a->zxid = 0;
	if ((status = adopt(a)) == BK_OK && exists &&
	    (status = announced) == BK_OK && (status = confirm(a)) == BK_OK)
		a->zxid = stat.modified_zxid;
	return (status);
}

static void
follow(void *arg)
{
	struct bk_admission *a = arg;
	struct bk_env *env = a->tree.meta->env;
	int64_t outer = bk_fiber_limit(env, CURRENT_FOR);
	enum bk_status status = check(a), reported = BK_OK;

	bk_fiber_unlimit(outer);
	/* The copy on disk may lack revocations, so it applies only in an outage. */
	if (status != BK_ECANCELED && a->checked_at == 0 && a->list.nkeys > 0)
		(void)enforce(a);
	while (status != BK_ECANCELED) {
		bool is_outage =
		    bk_response_lost(status) || status == BK_ETIMEOUT;

		if (status != BK_OK && !is_outage && status != reported)
			bk_log(BK_LOG_WARNING,
			    "cannot follow the list of admitted keys: %s",
			    bk_status_text(status));
		reported = status;
		status = bk_event_wait(env, &a->wakeup,
		    status == BK_OK && !needs_checks(a) ? BK_FOREVER :
							  CHECK_INTERVAL);
		if (status != BK_ECANCELED)
			status = check(a);
	}
}

static void
load_files(struct bk_admission *a, const char *dir)
{
	struct bk_admitted recorded;
	char path[PATH_MAX];

	if (dir != NULL) {
		(void)snprintf(a->file, sizeof(a->file), "%s/admitted", dir);
		(void)bk_admitted_load(a->file, &a->list);
		bk_admitted_load_origin(a->file, &a->list);
	}
	if (bk_revoked_file(bk_trust_file(a->trust), path) &&
	    bk_admitted_load(path, &recorded) == BK_OK) {
		(void)bk_admitted_take_revocations(&a->list, &recorded);
		bk_admitted_fini(&recorded);
	}
}

struct bk_admission *
bk_admission_follow(struct bk_meta *meta, const char *root,
    struct bk_trust *trust, const char *kind, const char *id, const char *dir)
{
	bool is_gate = strcmp(kind, "gate") == 0;
	bool is_exposed = strcmp(meta->kind, "zookeeper") == 0 && !is_gate;
	struct bk_admission *a;

	if (trust == NULL || bk_trust_file(trust) == NULL || is_exposed)
		return (NULL);
	if ((a = calloc(1, sizeof(*a))) == NULL ||
	    bk_fiber_start(meta->env, &a->fiber, follow, a) != BK_OK) {
		bk_log(BK_LOG_ERROR,
		    "cannot follow the list of admitted keys: %s",
		    bk_status_text(BK_ENOMEM));
		free(a);
		return (NULL);
	}
	a->tree.meta = meta;
	(void)snprintf(a->tree.root, sizeof(a->tree.root), "%s", root);
	bk_tree_path(&a->tree, a->path, BK_ADMITTED_PATH);
	bk_tree_path(&a->tree, a->confirmation, BK_ADMITTED_PATH "/%s %s", kind,
	    id);
	/* The id may be the path of a socket. */
	for (char *p = a->confirmation + strlen(a->path) + 1;
	     (p = strchr(p, '/')) != NULL;)
		*p = '_';
	a->trust = trust;
	a->is_gate = is_gate;
	load_files(a, dir);
	a->source = (struct bk_key_source){find, why_absent, on_connected, a};
	bk_trust_set_source(trust, &a->source);
	return (a);
}

void
bk_admission_stop(struct bk_admission *a)
{
	if (a == NULL)
		return;
	bk_fiber_cancel(&a->fiber);
	bk_meta_unwatch(a->tree.meta, on_watch, a);
	bk_trust_set_source(a->trust, NULL);
	free_peers(a->peers, a->npeers);
	bk_admitted_fini(&a->list);
	free(a);
}
