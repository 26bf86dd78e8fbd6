/* connection.c - opens and closes a subcommand's connection to the cluster. */
#include "bk-ledger/common/command/connection.h"

#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "connect/private_logs.h"

#include <assert.h>
#include <stdlib.h>
#include <sysexits.h>

static struct bk_runtime *runtime;
static bool hides_private_logs;

static struct bk_runtime *
open_runtime(struct bk_runtime_config *config)
{
	enum bk_status status;

	assert(runtime == NULL);
	hides_private_logs = bk_private_logs_are_hidden();
	config->cluster = bk_common.cluster;
	config->auth_file = bk_common.auth_file;
	status = bk_runtime_open(config, &runtime);
	if (status != BK_OK && status != BK_ENONODE)
		exit(bk_status_exit(status));
	/* With the embedded store, readers and writers soon turn to another
	 * bookie. Here, a timeout leaves a copy unchecked, so wait longer. */
	if (runtime != NULL)
		runtime->client.request_timeout = BK_REQUEST_TIMEOUT;
	return (runtime);
}

struct bk_runtime *
connect_cluster(enum cluster_need need)
{
	struct bk_runtime_config config = {
	    .bookies = need >= NEED_REGISTRY,
	    .need_any = need == NEED_ANY_BOOKIE,
	    .need_all = need == NEED_ALL_BOOKIES,
	    .need_bookies = need == NEED_WRITABLE_CLUSTER,
	    .may_be_absent = need == NEED_STORE_IF_ANY,
	    .create = need == NEED_NEW_STORE,
	};

	return (open_runtime(&config));
}

struct bk_runtime *
connect_with_credentials(char *const *files)
{
	struct bk_runtime_config config = {.more_auth_files = files};

	return (open_runtime(&config));
}

int
report_no_cluster(int noperands, char **operands)
{
	int status = EX_OK;

	for (int i = 0; i < noperands; i++)
		status = bk_runtime_fail_no_store(operands[i]);
	return (status);
}

struct bk_runtime *
require_cluster(enum cluster_need need, int noperands, char **operands)
{
	if (connect_cluster(need) == NULL)
		exit(finish_command(report_no_cluster(noperands, operands)));
	return (runtime);
}

struct bk_runtime *
require_cluster_for_setting(void)
{
	return (
	    require_cluster(NEED_REGISTRY, 1, (char *[]){(char[]){"cluster"}}));
}

void
start_local_bookies(struct bk_runtime *s)
{
	if (s->demand && bk_registry_count(s->registry) == 0)
		(void)bk_runtime_restart_bookies(s);
}

int
finish_command(int status)
{
	int closed;

	if (status == EX_NOINPUT && runtime != NULL && hides_private_logs)
		bk_private_logs_report(runtime);
	bk_runtime_close(runtime);
	runtime = NULL;
	closed = bk_close_stdout();
	return (closed != 0 ? closed : status);
}
