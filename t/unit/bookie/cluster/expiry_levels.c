/*
 * expiry_levels.c - tests when retention may recover or fence a ledger. The test
 * includes the source, to run one pass at a time.
 */
#include "bk-bookied/cluster/collection/expiry.c"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

int
main(void)
{
	struct fixture f;
	struct expiry e = {.tree = &f.tree};

	tap_case(
	    "retention fences no ledger before its writer can renew its lock");
	fixture_init(&f);
	mem_put(f.store, "/ledgers-bk/names", "");
	mem_put(f.store, "/ledgers/available", "");
	mem_store_run_for(f.store, BK_SECOND);
	run_pass(&e, true);
	is_int(e.level, BK_EXPIRE_METADATA,
	    "the first pass contacts no bookie");
	run_pass(&e, false);
	is_int(e.level, BK_EXPIRE_RECOVER, "an early pass fences no writer");
	mem_store_run_for(f.store, LOCK_GRACE);
	run_pass(&e, false);
	is_int(e.level, BK_EXPIRE_FENCE, "a later pass may fence");
	mem_client_expire(f.tree.meta);
	run_pass(&e, false);
	is_int(e.level, BK_EXPIRE_RECOVER,
	    "a new session starts the wait again");
	fixture_fini(&f);
	return (tap_done());
}
