/*
 * zk_verify.c - the first requests on a connection, which decide whether it may
 * be used.
 *
 * The C client reports "connected" before the server has agreed to serve it, so
 * queued calls are sent only after a test request has succeeded. The test
 * request reads the cluster's instance id. A session that replaces an earlier
 * session is used only if that id is unchanged and "bk-ledger load" is not
 * restoring the metadata. Otherwise a daemon could register in an unrelated
 * cluster, or act on partly restored metadata. Only on the first connection do
 * reads share the round trip of the test request.
 */
#include "meta/zk/zk_path.h"
#include "meta/zk/zk_response.h"

#include <stdio.h>
#include <string.h>

#define RETRY_DELAY BK_SECOND

/* Check whether the response to a test request from bk_zk_verify() shows that
 * the connection works. Success, "no such node" and "access denied" all do. If
 * so, return `data` as a struct meta_zk. Otherwise return NULL, which ends the
 * verification. */
static struct meta_zk *
check_response(int rc, const void *data)
{
	struct meta_zk *m = (struct meta_zk *)(uintptr_t)data;

	m->verifying = false;
	if (m->q.closed)
		return (NULL);
	if (bk_zk_status(rc) == BK_ESASL)
		bk_zk_fail_by_sasl(m);
	return (rc == ZOK || rc == ZNONODE || rc == ZNOAUTH ? m : NULL);
}

static void
reject(struct meta_zk *m, const char *why)
{
	m->rejected = why;
	m->verify_due = bk_clock_now() + RETRY_DELAY;
	bk_zk_hosts_forget(m->hosts);
}

static void
on_loading(int rc, const struct Stat *stat, const void *data)
{
	struct meta_zk *m = check_response(rc, data);

	(void)stat;
	if (m != NULL && rc == ZOK)
		reject(m, "'bk-ledger load' is still restoring the metadata");
	else if (m != NULL)
		m->serving = true;
}

static void
on_instance(int rc, const char *value, int len, const struct Stat *stat,
    const void *data)
{
	struct meta_zk *m = check_response(rc, data);
	char id[sizeof(m->instance)] = "", path[BK_ZK_PATH_SIZE];

	(void)stat;
	if (m == NULL)
		return;
	m->round_trip = bk_clock_now() - m->verify_sent;
	if (rc == ZOK && len > 0)
		(void)snprintf(id, sizeof(id), "%.*s", len, value);
	if (m->instance[0] == '\0' || m->is_gate ||
	    m->session == (uint64_t)zoo_client_id(m->zh)->client_id) {
		memcpy(m->instance, id, sizeof(id));
		m->serving = true;
	} else if (strcmp(id, m->instance) != 0) {
		reject(m,
		    "the cluster's instance id in ZooKeeper is missing or has "
		    "changed; if the cluster is new, restart this program, and "
		    "otherwise see RESTORING METADATA in bk-operate(7)");
	} else {
		(void)snprintf(path, sizeof(path), "%s" BK_META_LOADING,
		    m->root);
		m->verifying =
		    zoo_aexists(m->zh, path, 0, on_loading, m) == ZOK;
	}
}

void
bk_zk_verify(struct meta_zk *m)
{
	char path[BK_ZK_PATH_SIZE];

	if (m->verifying || bk_clock_now() < m->verify_due)
		return;
	(void)snprintf(path, sizeof(path), "%s/INSTANCEID", m->root);
	m->verify_sent = bk_clock_now();
	m->verifying = zoo_aget(m->zh, path, 0, on_instance, m) == ZOK;
	/* Run the ZooKeeper client, so that it finishes sending the request. */
	bk_zk_schedule(m);
}
