/* owned_logs.c - lists the existing logs of a new name, and finds their other
 * claimants. */
#include "bk-ledger/admission/owned_logs.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/name/named_log.h"
#include "config/opt/common.h"
#include "meta/bookie/registry.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Append the host of "HOST", "HOST:PORT" or "HOST TEXT" to a list of NUL-terminated
 * names. */
static void
add_host(struct bk_buf *hosts, const char *text)
{
	xbuf_printf(hosts, "%.*s%c", (int)strcspn(text, ":, "), text, '\0');
}

static void
add_cluster_hosts(struct bk_buf *hosts)
{
	struct bk_cluster_uri uri;
	const char *why;

	xcheck(bk_cluster_uri_parse(bk_common.cluster, &uri, &why));
	for (char *rest = uri.kind == BK_CLUSTER_LOCAL ? NULL : uri.hosts;
	     rest != NULL;)
		add_host(hosts, strsep(&rest, ","));
	bk_cluster_uri_fini(&uri);
}

/* No node lists the servers, so collect the names of this machine, the gates, the bookies
 * and the hubs. Only a gate records its host name, which may differ from its address. */
static enum bk_status
list_servers(const struct bk_tree *t, struct bk_buf *hosts)
{
	struct bk_node bookies = {}, daemons;
	enum bk_status status = bk_tree_list(t, BK_ADMITTED_PATH, &daemons);
	char own[HOST_NAME_MAX + 1] = "";

	if (status == BK_OK &&
	    (status = bk_cookie_list(t, &bookies)) == BK_ENONODE)
		status = BK_OK;
	(void)gethostname(own, sizeof(own) - 1);
	add_host(hosts, own);
	add_cluster_hosts(hosts);
	for (size_t i = 0; i < bookies.nchildren; i++)
		add_host(hosts, bookies.children[i]);
	for (size_t i = 0; i < daemons.nchildren; i++) {
		const char *id = strchr(daemons.children[i], ' ');

		if (id != NULL)
			add_host(hosts, id + 1);
	}
	bk_node_fini(&bookies);
	bk_node_fini(&daemons);
	return (status);
}

static bool
is_named_after(const char *log, const char *host)
{
	while ((log = strchr(log, '.')) != NULL && *++log != '\0')
		if (strcmp(log, host) == 0)
			return (true);
	return (false);
}

static const char *
find_server(const struct bk_buf *servers, const char *log)
{
	const char *hosts = (const char *)bk_buf_head(servers);

	for (size_t at = 0; at < bk_buf_len(servers);
	     at += strlen(hosts + at) + 1)
		if (is_named_after(log, hosts + at))
			return (hosts + at);
	return (NULL);
}

static const char *
find_machine(const struct bk_admitted *l, const char *log)
{
	for (size_t i = 0; i < l->nkeys; i++)
		if (is_named_after(log, l->keys[i].name))
			return (l->keys[i].name);
	return (NULL);
}

/* Return whether the log is contested. */
static bool
report(const char *name, const char *log, const struct bk_admitted *l,
    const struct bk_buf *servers)
{
	const char *machine = find_machine(l, log);
	const char *other =
	    machine != NULL ? machine : find_server(servers, log);

	if (other == NULL)
		bk_log(BK_LOG_NOTICE,
		    "%s: its logs include the existing log %s", name, log);
	else
		bk_log(BK_LOG_WARNING,
		    "%s: its logs include the existing log %s, which may belong to the %s %s",
		    name, log, machine != NULL ? "admitted machine" : "server",
		    other);
	return (other != NULL);
}

enum bk_status
owned_logs_report(struct bk_client *client, const struct bk_admitted *l,
    const char *name, bool *is_contested)
{
	struct bk_buf servers = {};
	struct bk_node logs = {};
	struct bk_rights rights;
	enum bk_status status;
	const char *ignored;
	char own[] = "own";

	*is_contested = false;
	if (bk_rights_parse_for(&rights, name, own, &ignored) == -1)
		return (BK_ENOMEM);
	status = bk_named_logs_list(client, &logs);
	for (size_t i = 0; status == BK_OK && i < logs.nchildren; i++) {
		const char *log = logs.children[i];

		if (!bk_rights_allow(&rights, BK_MAY_READ, bk_text_bytes(log)))
			continue;
		if (bk_buf_len(&servers) == 0)
			status = list_servers(client->tree, &servers);
		*is_contested |= report(name, log, l, &servers);
	}
	bk_node_fini(&logs);
	bk_buf_fini(&servers);
	bk_rights_fini(&rights);
	return (status);
}
