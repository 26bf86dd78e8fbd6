/* gate_check.c - checks the gates through which other machines reach the metadata. */
#include "bk-ledger/status/checks.h"

void
fix_gate(struct health *h)
{
	health_fix(h, "systemctl restart bk-gate", "on the server");
}

static void
summarize(struct health *h, const struct zookeeper_servers *servers)
{
	size_t up = 0, known = 0, serving = 0;

	for (size_t i = 0; i < servers->n; i++) {
		up += servers->gates[i].condition != GATE_DOWN;
		known += zookeeper_is_known(servers, i);
		serving += zookeeper_is_known(servers, i) &&
		    zookeeper_is_up(&servers->items[i]);
	}
	health_reset(h, HEALTH_GATE);
	health_summary(h, HEALTH_GATE, "%zu of %zu up", up, servers->n);
	health_number(h, HEALTH_GATE, "total", (int64_t)servers->n);
	health_number(h, HEALTH_GATE, "up", (int64_t)up);
	if (up > 0 && known == 0) {
		health_unknown(h, HEALTH_GATE,
		    "; the right 'monitor' would show ZooKeeper");
		return;
	}
	health_number(h, HEALTH_GATE, "zookeepers_serving", (int64_t)serving);
	for (size_t i = 0; i < servers->n; i++)
		health_note(h, HEALTH_GATE, "%s %s %s",
		    i == 0 ? "; ZooKeeper:" : ",", servers->gates[i].name,
		    zookeeper_is_known(servers, i) ?
			gate_role(&servers->gates[i]) :
			"unknown");
}

void
report_gates(struct health *h, const struct zookeeper_servers *servers)
{
	summarize(h, servers);
	for (size_t i = 0; i < servers->n; i++) {
		const struct gate_state *g = &servers->gates[i];

		if (g->condition != GATE_DOWN)
			continue;
		health_problem(h, HEALTH_GATE, "gate %s is down: %s", g->name,
		    g->why);
		health_fix(h, "systemctl restart bk-gate", "on its machine");
		health_fix(h, "man bk-operate",
		    "if a machine is gone, see Replacing a machine");
	}
}

static void
report_down(struct health *h, const char *summary)
{
	health_summary(h, HEALTH_GATE, "%s", summary);
	health_problem(h, HEALTH_GATE,
	    "the gate is down, so other machines cannot use the cluster");
	fix_gate(h);
}

enum bk_status
check_gate(struct survey *v)
{
	const struct single_server *server = &v->server;
	struct health *h = v->health;
	enum bk_status status = single_server_probe(v->runtime, &v->server);

	/* A busy gate can miss one request. */
	if (status == BK_OK && server->gate == SINGLE_GATE_HUNG)
		status = single_server_probe(v->runtime, &v->server);
	if (status != BK_OK)
		return (status);
	if (v->runtime->meta->serves_embedded)
		health_summary(h, HEALTH_GATE, "serves this program");
	else if (server->gate == SINGLE_GATE_UP)
		health_summary(h, HEALTH_GATE, "running at %s",
		    server->address);
	else if (server->gate == SINGLE_GATE_HIDDEN)
		health_unknown(h, HEALTH_GATE,
		    "running at %s, but not reachable from here: %s",
		    server->address, server->why);
	else if (server->gate == SINGLE_GATE_HUNG)
		report_down(h, "running, but does not respond");
	else if (server->gate == SINGLE_GATE_STOPPED)
		report_down(h, "not running");
	return (BK_OK);
}
