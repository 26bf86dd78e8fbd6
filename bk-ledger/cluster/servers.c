/* servers.c - "bk-ledger cluster servers": prints the state of each gate's ZooKeeper. */
#include "bk-ledger/cluster/servers.h"

#include "bk-ledger/common/health/gate_probe.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "connect/runtime.h"

#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

static int
print_roles(const struct gate_state *gates, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		bool denies = gates[i].condition == GATE_DENIES;

		if (*gates[i].why != '\0')
			bk_log(denies ? BK_LOG_ERROR : BK_LOG_INFO,
			    "gate %s: %s", gates[i].name, gates[i].why);
		if (denies)
			return (EX_NOPERM);
	}
	for (size_t i = 0; i < n; i++)
		(void)printf("%s\t%s\n", gates[i].name, gate_role(&gates[i]));
	return (EX_OK);
}

int
servers_print(void)
{
	struct gate_state *gates = NULL;
	enum bk_status status = BK_ENOMEM;
	struct bk_cluster_uri uri;
	struct bk_loop *loop;
	const char *why;
	size_t n;
	int code;

	if (bk_common.cluster == NULL ||
	    bk_cluster_uri_parse(bk_common.cluster, &uri, &why) == -1 ||
	    uri.kind != BK_CLUSTER_GATE)
		bk_usage(
		    "servers needs a cluster with gates, such as bk://one,two,three");
	if (bk_common.key_file == NULL || bk_common.peers_file == NULL) {
		bk_log(BK_LOG_ERROR,
		    "a gate needs the settings key-file and peers-file; see bk-gate(8)");
		exit(EX_CONFIG);
	}
	if ((loop = bk_loop_new()) != NULL)
		status = gate_probe(loop, uri.hosts, false, &gates, &n);
	code = status == BK_OK ?
	    print_roles(gates, n) :
	    bk_runtime_fail(status, "cannot probe the gates");
	free(gates);
	bk_loop_free(loop);
	bk_cluster_uri_fini(&uri);
	return (code);
}
