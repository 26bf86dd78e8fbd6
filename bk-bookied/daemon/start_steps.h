/*
 * start_steps.h - the steps of the startup, which start.c runs in order.
 *
 * Each step returns 0, or an exit status after logging the error.
 */
#ifndef BOOKIE_START_STEPS_H
#define BOOKIE_START_STEPS_H

#include "bk-bookied/daemon/bookie_impl.h"

#include <sysexits.h>

/* Return the result of a step. An interruption by a signal is not a failure. */
static inline int
start_exit_status(enum bk_status status)
{
	return (status == BK_ECANCELED ? EX_OK : bk_status_exit(status));
}

/* The steps in start_process.c. */
int step_create_loop(struct bookie *b);
int step_bind_sockets(struct bookie *b);
int step_open_web(struct bookie *b);
int step_check_guards(struct bookie *b);
int step_watch_stop_signals(struct bookie *b);
int step_check_ports_file(struct bookie *b);
int step_report_ready(struct bookie *b);

/* The steps in start_identity.c. */
int step_find_identity(struct bookie *b);
int step_check_dirs(struct bookie *b);
int step_await_address(struct bookie *b);
int step_read_acceptance(struct bookie *b);
int step_check_cookies(struct bookie *b);
int step_settle_damage(struct bookie *b);
int step_record_paths(struct bookie *b);
/* Return whether the operator allows this start although data may be lost. */
bool start_accepts_damage(const struct bookie *b);

/* The steps in start_storage.c. */
int step_read_generation(struct bookie *b);
int step_open_store(struct bookie *b);
int step_lock_id(struct bookie *b);
int step_watch_files(struct bookie *b);
/* Return how many of `all` file descriptors the entry logs may use. */
size_t start_log_descriptors(long all);

/* The steps in start_services.c. */
int step_join_cluster(struct bookie *b);
int step_start_collection(struct bookie *b);
int step_start_server(struct bookie *b);
int step_check_ids(struct bookie *b);
int step_start_limbo_repair(struct bookie *b);
int step_start_admin_commands(struct bookie *b);
int step_publish_restriction(struct bookie *b);
int step_start_expiry(struct bookie *b);
int step_register_bookie(struct bookie *b);
int step_start_idle_timer(struct bookie *b);

#endif
