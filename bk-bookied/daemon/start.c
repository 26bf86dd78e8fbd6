/*
 * start.c - the order of the bookie's startup steps.
 *
 * Connections wait in the listen backlog until the ledger storage is open and
 * the bookie has locked its id. It registers only once it can serve requests.
 */
#include "bk-bookied/daemon/start_steps.h"

int
bookie_create(struct bookie *b)
{
	static int (*const steps[])(struct bookie * b) = {step_create_loop,
	    step_bind_sockets, step_find_identity, step_watch_stop_signals,
	    step_check_dirs, step_join_cluster, step_check_cookies};
	size_t i;
	int status = 0;

	for (i = 0; i < sizeof(steps) / sizeof(steps[0]) && status == 0; i++)
		status = steps[i](b);
	return (status);
}

int
bookie_start(struct bookie *b)
{
	static int (*const steps[])(struct bookie * b) = {step_create_loop,
	    step_bind_sockets, step_open_web, step_check_guards,
	    step_find_identity, step_watch_stop_signals, step_check_dirs,
	    step_check_ports_file, step_join_cluster, step_await_address,
	    step_read_acceptance, step_check_cookies, step_read_generation,
	    step_open_store, step_settle_damage, step_lock_id,
	    step_record_paths, step_watch_files, step_start_collection,
	    step_start_server, step_check_ids, step_start_limbo_repair,
	    step_start_admin_commands, step_publish_restriction,
	    step_start_expiry, step_register_bookie, step_start_idle_timer,
	    step_report_ready};
	size_t i;
	int status = 0;

	for (i = 0; i < sizeof(steps) / sizeof(steps[0]) && status == 0; i++) {
		status = steps[i](b);
		if (b->is_stopping)
			return (status);
	}
	b->is_serving = status == 0;
	return (status);
}
