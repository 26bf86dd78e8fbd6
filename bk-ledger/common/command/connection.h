/*
 * connection.h - opens and closes the runtime of a subcommand.
 *
 * A subcommand opens at most one runtime, and main() closes it.
 */
#ifndef LEDGER_CONNECTION_H
#define LEDGER_CONNECTION_H

#include "connect/runtime.h"

/* The parts of the cluster that a subcommand needs. Bookies are started on
 * demand only in the default local cluster. */
enum cluster_need {
	NEED_STORE, /* The metadata store. */
	/* The metadata store, unless it is embedded and does not exist. */
	NEED_STORE_IF_ANY,
	/* The metadata store, which is created if it is local and does not
	 * exist. */
	NEED_NEW_STORE,
	NEED_REGISTRY, /* The store and the list of registered bookies. */
	/* As NEED_REGISTRY, and start the local bookies if none is running. */
	NEED_ANY_BOOKIE,
	/* As NEED_REGISTRY, and start every local bookie that is stopped. */
	NEED_ALL_BOOKIES,
	/* Enough bookies to write a ledger. The local cluster is created if it
	 * does not exist. */
	NEED_WRITABLE_CLUSTER,
};

/* Connect to the cluster that the common options select, or report the error
 * and exit. Return NULL if no cluster was specified and the default local
 * cluster does not exist yet. */
struct bk_runtime *connect_cluster(enum cluster_need need);

/* Like connect_cluster(), but also log in with the credentials in `files`. */
struct bk_runtime *connect_with_credentials(char *const *files);
/* Report each operand as not found, because connect_cluster() returned NULL.
 * Return EX_NOINPUT, or EX_OK if there are no operands. */
int report_no_cluster(int noperands, char **operands);
/* Like connect_cluster(), but exit with report_no_cluster() instead of
 * returning NULL. */
struct bk_runtime *require_cluster(enum cluster_need need, int noperands,
    char **operands);
/* Like require_cluster(), but always fail if there is no cluster. */
struct bk_runtime *require_cluster_for_setting(void);

/* In the default local cluster, start the bookies if none is running. A failure
 * is only logged. The runtime must have the registry. */
void start_local_bookies(struct bk_runtime *s);

/* Close the runtime and standard output. Return `status`, or EX_IOERR if
 * standard output could not be written. */
int finish_command(int status);

#endif
