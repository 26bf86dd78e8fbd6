/*
 * connection.h - opens and closes the cluster session of a subcommand.
 *
 * Subcommands run sequentially. They start an asynchronous call on the session
 * and block in bk_await() until it completes.
 */
#ifndef LEDGER_CONNECTION_H
#define LEDGER_CONNECTION_H

#include "tool/connect/await.h"
#include "tool/connect/session.h"

/* What a subcommand needs. Only the default local cluster starts bookies. */
enum call_need {
	CALL_STORE,     /* The metadata store. */
	CALL_NEW_STORE, /* The store, which is created if local and missing. */
	CALL_BOOKIES,   /* The store and the list of registered bookies. */
	CALL_ANSWERS,   /* Also start the local bookies if none is running. */
	CALL_REPAIRS,   /* Also start every local bookie that is not running. */
	CALL_WRITES,    /* Like NEED_ALL_BOOKIES, and create a local store. */
};

/*
 * Connect to the cluster that the common options select, or report the error
 * and exit. Return NULL if no cluster was specified and the default local
 * cluster does not exist yet.
 */
struct bk_session *call_open(enum call_need need);

/*
 * Finish a subcommand after connect_cluster() returned NULL. Report each operand
 * as not found and return EX_NOINPUT. Having no operands is not an error.
 */
int call_nothing(int noperands, char **operands);

/*
 * Close the session and standard output. Return status, or EX_IOERR if standard
 * output could not be written.
 */
int call_end(struct bk_session *s, int status);

#endif
