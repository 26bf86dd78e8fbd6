/* gate_check.c - checks the gate through which other machines reach an embedded store. */
#include "bk-ledger/status/checks.h"

#include "meta/gate/gate_presence.h"

void
fix_gate(struct health *h)
{
	health_fix(h, "systemctl restart bk-gate", "on the server");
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
