/* zookeeper_servers.c - probes the ZooKeeper servers for "status" and "metrics". */
#include "bk-ledger/common/health/zookeeper_servers.h"

#include "base/xalloc.h"
#include "bk-ledger/common/health/zookeeper_split.h"

#include "config/opt/common.h"
#include "env/fiber.h"
#include "meta/gate/gate_hosts.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>

#define POLL (5 * BK_MS)
#define QUICK_LIMIT (2 * BK_SECOND)

#define CONFIRMATIONS 3 /* The number of rounds that must confirm a split. */

/* Where the probes go: either to the servers themselves, or to a list of gates. */
struct source {
	struct bk_loop *loop;
	enum zookeeper_effort effort;
	struct bk_zk_hosts *hosts;
	const char *gates;
};

static void
ignore(void *arg)
{
	(void)arg;
}

/* Probe each address as soon as it is known, and wait for the results. The time limit
 * starts with the first address, so that a slow DNS server does not fail them all. */
static enum bk_status
inspect(const struct source *from, bool wants_session)
{
	int64_t deadline = INT64_MAX;
	enum bk_status status = BK_OK;

	while (status == BK_OK && bk_clock_now() < deadline) {
		struct bk_zk_survey survey;

		bk_zk_hosts_inspect(from->hosts, wants_session);
		survey = bk_zk_hosts_survey(from->hosts);
		if (!survey.resolving && !survey.probing)
			break;
		if (from->effort == ZOOKEEPER_QUICK && survey.probing &&
		    deadline == INT64_MAX)
			deadline = bk_clock_now() + QUICK_LIMIT;
		status = bk_sleep(bk_loop_env(from->loop), POLL);
	}
	return (status);
}

static enum bk_status
ask_servers(const struct source *from, bool wants_session,
    struct zookeeper_servers *servers)
{
	enum bk_status status;

	bk_zk_hosts_forget(from->hosts);
	if ((status = inspect(from, wants_session)) != BK_OK)
		return (status);
	servers->is_complete = zookeeper_is_bk_server();
	servers->items = bk_zk_hosts_members(from->hosts, &servers->n);
	return (servers->items != NULL ? BK_OK : BK_ENOMEM);
}

static enum bk_status
ask_gates(const struct source *from, bool wants_session,
    struct zookeeper_servers *servers)
{
	size_t n;
	enum bk_status status = gate_probe(from->loop, from->gates,
	    wants_session, &servers->gates, &n);

	if (status != BK_OK)
		return (status);
	servers->items = xcalloc(n, sizeof(*servers->items));
	for (; servers->n < n; servers->n++) {
		const struct gate_state *g = &servers->gates[servers->n];
		struct bk_zk_member *m = &servers->items[servers->n];
		bool store_works = g->store == BK_GATE_EMBEDDED ||
		    g->store == BK_GATE_ZK_SERVING;

		(void)strlcpy(m->name, g->name, sizeof(m->name));
		if (g->condition != GATE_REPORTS || !store_works)
			(void)snprintf(m->failure, sizeof(m->failure),
			    "%s (%s)", g->name, g->why);
		m->has_no_quorum = g->store == BK_GATE_ZK_NO_QUORUM;
		m->digests = g->digests;
		servers->is_complete |= *g->servers != '\0';
	}
	return (BK_OK);
}

/* Replace the contents of `servers` with the results of one round of probes. */
static enum bk_status
ask(const struct source *from, bool wants_session,
    struct zookeeper_servers *servers)
{
	zookeeper_servers_fini(servers);
	return (from->gates != NULL ?
		ask_gates(from, wants_session, servers) :
		ask_servers(from, wants_session, servers));
}

/* Probe again if a gate reports another list of servers, because this machine's
 * configuration may be outdated. */
static enum bk_status
follow_gates(struct source *from, struct bk_cluster_uri *current,
    struct zookeeper_servers *servers)
{
	char text[sizeof("bk://") + sizeof(servers->gates->servers)];
	const char *why;

	for (size_t i = 0; i < servers->n; i++) {
		(void)snprintf(text, sizeof(text), "bk://%s",
		    servers->gates[i].servers);
		if (bk_cluster_uri_parse(text, current, &why) == -1)
			continue;
		if (strcmp(current->hosts, from->gates) == 0)
			break;
		from->gates = current->hosts;
		return (ask(from, false, servers));
	}
	return (BK_OK);
}

static bool
are_all_up(const struct zookeeper_servers *servers)
{
	for (size_t i = 0; i < servers->n; i++)
		if (!zookeeper_is_up(&servers->items[i]))
			return (false);
	return (true);
}

/* Probe all servers again, now with sessions, to tell a split from an election. Behind a load
 * balancer, each connection may reach another server, so one round can find a split by chance. */
static enum bk_status
confirm_split(const struct source *from, struct zookeeper_servers *servers)
{
	struct zookeeper_servers again = {0};
	enum bk_status status = BK_OK;
	bool recurs = true;

	for (int round = 1; recurs && round <= CONFIRMATIONS; round++) {
		if ((status = ask(from, true, &again)) != BK_OK)
			break;
		if (round < CONFIRMATIONS)
			recurs = zookeeper_split_recurs(servers, &again);
		else
			zookeeper_split_confirm(servers, &again);
	}
	zookeeper_servers_fini(&again);
	return (status);
}

static enum bk_status
survey(struct source from, struct zookeeper_servers *servers)
{
	enum bk_status status = ask(&from, false, servers);
	struct bk_cluster_uri current = {0};

	if (status == BK_OK && from.gates != NULL)
		status = follow_gates(&from, &current, servers);
	if (status == BK_OK && from.effort == ZOOKEEPER_THOROUGH &&
	    !are_all_up(servers)) {
		if (from.hosts != NULL)
			bk_zk_hosts_resolve(from.hosts);
		status = ask(&from, false, servers);
	}
	if (status == BK_OK && zookeeper_seems_split(servers))
		status = confirm_split(&from, servers);
	bk_cluster_uri_fini(&current);
	return (status);
}

static enum bk_status
survey_uri(struct source from, const struct bk_cluster_uri *uri,
    struct zookeeper_servers *servers)
{
	enum bk_status status = BK_ENOMEM;
	struct bk_gate_hosts known = {0};

	if (uri->kind == BK_CLUSTER_ZK) {
		from.hosts =
		    bk_zk_hosts_new(from.loop, uri->hosts, ignore, NULL);
	} else if (bk_gate_hosts_init(&known, uri->hosts,
		       bk_common.peers_file) == BK_OK) {
		/* Drop the final comma. */
		known.list[strlen(known.list) - 1] = '\0';
		from.gates = known.list;
	}
	if (from.hosts != NULL || from.gates != NULL)
		status = survey(from, servers);
	bk_zk_hosts_free(from.hosts);
	bk_gate_hosts_fini(&known);
	return (status);
}

/* A session shows that a single server works, and a standalone server has no leader from
 * which it could differ. */
static void
excuse_single_server(struct zookeeper_servers *servers)
{
	servers->items->failure[0] = '\0';
	if (servers->items->digests.is_standalone)
		servers->items->digests.mismatched = false;
}

enum bk_status
zookeeper_servers_probe(struct bk_runtime *s, enum zookeeper_effort effort,
    struct zookeeper_servers *servers)
{
	struct source from = {.effort = effort};
	enum bk_status status = BK_ENOMEM;
	struct bk_cluster_uri uri;
	const char *why;

	*servers = (struct zookeeper_servers){0};
	if (s != NULL && (s->local || s->meta->serves_embedded))
		return (BK_OK);
	if (bk_cluster_uri_parse(bk_common.cluster, &uri, &why) == -1)
		return (BK_ENOMEM);
	if ((from.loop = s != NULL ? s->loop : bk_loop_new()) != NULL)
		status = survey_uri(from, &uri, servers);
	if (s == NULL)
		bk_loop_free(from.loop);
	else if (servers->n == 1)
		excuse_single_server(servers);
	bk_cluster_uri_fini(&uri);
	return (status);
}

void
zookeeper_servers_fini(struct zookeeper_servers *servers)
{
	free(servers->items);
	free(servers->gates);
	*servers = (struct zookeeper_servers){0};
}
