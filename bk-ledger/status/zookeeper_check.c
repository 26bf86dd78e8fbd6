/*
 * zookeeper_check.c - checks that every ZooKeeper server in the cluster URI
 * serves requests. The cluster works without one of them, but may not survive
 * the next failure.
 */
#include "bk-ledger/status/checks.h"

#include "config/opt/common.h"
#include "env/fiber.h"
#include "meta/zk/zk_hosts.h"

#include <stdio.h>
#include <unistd.h>

#define POLL (5 * BK_MS)
/* Only the servers of a cluster that bk-server has secured have this file. */
#define QUORUM_PASSWORD "/etc/bk/server-keys/quorum.auth"

static void
ignore(void *arg)
{
	(void)arg;
}

/* Block until every name is resolved and, if `probed` is true, every address has
 * been probed. */
static enum bk_status
wait_for(struct bk_env *env, const struct bk_zk_hosts *hosts, bool probed)
{
	enum bk_status status = BK_OK;

	while (status == BK_OK) {
		struct bk_zk_survey survey = bk_zk_hosts_survey(hosts);

		if (!survey.resolving && (!probed || !survey.probing))
			break;
		status = bk_sleep(env, POLL);
	}
	return (status);
}

static enum bk_status
probe(struct bk_env *env, struct bk_zk_hosts *hosts)
{
	bk_zk_hosts_probe(hosts);
	return (wait_for(env, hosts, true));
}

void
fix_zookeeper(struct health *h, const char *where)
{
	char note[128];

	if (access(QUORUM_PASSWORD, F_OK) == 0) {
		health_fix(h, "systemctl restart bk-zookeeper", where);
	} else {
		(void)snprintf(note, sizeof(note),
		    "%s; bk-server's unit is bk-zookeeper", where);
		health_fix(h, "systemctl restart zookeeper", note);
	}
	health_fix(h, "man bk-operate",
	    "if a machine is gone, see Replacing a machine");
}

static void
report_server(void *health, const char *why)
{
	health_problem(health, HEALTH_METADATA, "ZooKeeper server %s", why);
	fix_zookeeper(health, "on its machine");
}

static enum bk_status
check_servers(struct survey *v, struct bk_zk_hosts *hosts)
{
	struct bk_env *env = v->runtime->env;
	enum bk_status status = wait_for(env, hosts, false);

	if (status != BK_OK)
		return (status);
	/* The session shows that a single server works. */
	if (bk_zk_hosts_survey(hosts).nservers == 1 &&
	    bk_zk_hosts_failures(hosts, NULL, NULL) == 0)
		return (BK_OK);
	/* Probe twice before a report, because a busy server can miss a probe. */
	status = probe(env, hosts);
	if (status == BK_OK && bk_zk_hosts_failures(hosts, NULL, NULL) > 0)
		status = probe(env, hosts);
	if (status == BK_OK)
		(void)bk_zk_hosts_failures(hosts, report_server, v->health);
	return (status);
}

enum bk_status
check_zookeeper(struct survey *v)
{
	enum bk_status status = BK_ENOMEM;
	struct bk_zk_hosts *hosts;
	struct bk_cluster_uri uri;
	const char *why;

	if (v->runtime->local)
		return (BK_OK);
	if (bk_cluster_uri_parse(bk_common.cluster, &uri, &why) == -1)
		return (BK_ENOMEM);
	hosts = bk_zk_hosts_new(v->runtime->loop, uri.hosts, ignore, NULL);
	if (hosts != NULL)
		status = check_servers(v, hosts);
	bk_zk_hosts_free(hosts);
	bk_cluster_uri_fini(&uri);
	return (status);
}
