/* gate_check.c - checks the gates through which other machines reach the metadata. */
#include "bk-ledger/status/checks.h"

#include "meta/gate/gate_presence.h"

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

enum bk_status
check_gate(struct survey *v)
{
	const struct bk_meta *meta = v->runtime->meta;
	enum bk_gate_presence presence = BK_GATE_NONE;
	char address[300];

	if (meta->serves_embedded)
		health_summary(v->health, HEALTH_GATE, "serves this program");
	else if (meta->dir != NULL)
		presence =
		    bk_gate_presence_find(meta->dir, address, sizeof(address));
	if (presence == BK_GATE_RUNNING) {
		health_summary(v->health, HEALTH_GATE, "running at %s",
		    address);
	} else if (presence == BK_GATE_STOPPED) {
		health_summary(v->health, HEALTH_GATE, "not running");
		health_problem(v->health, HEALTH_GATE,
		    "the gate is down, so other machines cannot use the cluster");
		fix_gate(v->health);
	}
	return (BK_OK);
}
