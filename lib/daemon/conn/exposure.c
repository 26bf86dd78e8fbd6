/* exposure.c - keeps a daemon private to its machine until its settings say otherwise. */
#include "daemon/conn/exposure.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "daemon/conn/peer.h"
#include "loop/core/addr.h"
#include "meta/store/meta.h"

#include <netdb.h>
#include <string.h>
#include <sysexits.h>

#define REMEDY \
	"to serve other machines, set key-file and peers-file, or add " \
	"'%s.listen %s' to the configuration, which gives full access to " \
	"everyone who can reach that port"

static const char *
default_port(void)
{
	if (bk_common.instance != NULL && bk_config_is_port(bk_common.instance))
		return (bk_common.instance);
	return (strcmp(bk_config_self(), "hub-relay") == 0 ? BK_HUB_PORT :
							     BK_BOOKIE_PORT);
}

static bool
authenticates(const struct bk_trust *trust)
{
	const struct bk_tls *tls = bk_trust_tls(trust);

	return (bk_trust_file(trust) != NULL ||
	    (tls != NULL && bk_tls_config(tls)->client_auth));
}

/* Return whether "HOST:PORT" resolves, and only to loopback addresses. */
static bool
is_on_loopback(const char *server)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *list;
	char host[BK_HOST_SIZE];
	uint16_t port;
	bool is_loopback = true;

	if (bk_addr_split(server, host, sizeof(host), &port) == -1 ||
	    getaddrinfo(host, NULL, &hints, &list) != 0)
		return (false);
	for (const struct addrinfo *a = list; a != NULL; a = a->ai_next)
		is_loopback &= bk_peer_address_is_loopback(a->ai_addr);
	freeaddrinfo(list);
	return (is_loopback);
}

/* An invalid URI is reported when the store is opened. */
static bool
has_remote_zookeeper(void)
{
	struct bk_cluster_uri uri;
	const char *why, *server;
	bool is_remote = false;

	if (bk_common.cluster == NULL ||
	    bk_cluster_uri_parse(bk_common.cluster, &uri, &why) == -1)
		return (false);
	for (char *rest = uri.kind == BK_CLUSTER_ZK ? uri.hosts : NULL;
	     !is_remote && (server = strsep(&rest, ",")) != NULL;)
		is_remote = !is_on_loopback(server);
	bk_cluster_uri_fini(&uri);
	return (is_remote);
}

int
bk_exposure_check(const struct bk_trust *trust, bool has_regions)
{
	if (authenticates(trust) || !(has_regions || has_remote_zookeeper()))
		return (0);
	bk_log(BK_LOG_ERROR,
	    "%s, but the daemon would serve only this machine; " REMEDY,
	    has_regions ? "--peer links another region" :
			  "ZooKeeper is not on a loopback address",
	    bk_config_self(), default_port());
	return (EX_CONFIG);
}

bool
bk_exposure_admits(int fd, const struct bk_trust *trust)
{
	static bool has_warned;
	char name[BK_PEER_NAME];

	if (authenticates(trust) || bk_peer_is_on_this_machine(fd))
		return (true);
	if (!has_warned) {
		bk_peer_name(fd, name);
		bk_log(BK_LOG_WARNING,
		    "refusing %s and all other clients on other machines; " REMEDY,
		    name, bk_config_self(), default_port());
	}
	has_warned = true;
	return (false);
}
