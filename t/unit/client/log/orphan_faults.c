/* orphan_faults.c - checks that an error of the store does not make a log's ledgers orphans. */
#include "bk-ledger/common/ledger/ownership.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/tap.h"
#include "t/sim/sim_actor.h"

#include <sysexits.h>

int
main(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 1);
	struct sim_process *p = sim_process_new(c, 3);
	struct bk_runtime s = {.tree = p->tree, .client = p->client};
	struct meta_fault fault = {.kind = META_REFUSE_ONE};

	tap_case("no ledger is an orphan if the logs cannot be listed");
	meta_fault_arm(&fault, c->store, p->tree.meta);
	ok(!ownership_chain_is_orphan(&s, 1), "the ledger is not an orphan");
	ok(meta_fault_was_hit(&fault), "the listing has failed");
	ok(ownership_report_doubts(EX_OK) != EX_OK, "the command fails");
	sim_cluster_free(c);
	return (tap_done());
}
