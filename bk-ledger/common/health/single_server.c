/* single_server.c - probes an embedded store's gate and disk for "status" and "metrics". */
#include "bk-ledger/common/health/single_server.h"

#include "bk-ledger/common/health/gate_probe.h"

#include "config/opt/common.h"
#include "meta/gate/gate_presence.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>

#define ANY_IPV6 "[::]:"

/* Probe the gates in `hosts`, and keep the state of one that responds, or else of the first. */
static enum bk_status
probe(struct bk_runtime *s, const char *hosts, struct gate_state *best)
{
	struct gate_state *gates;
	size_t n;
	enum bk_status status = gate_probe(s->loop, hosts, false, &gates, &n);

	*best = (struct gate_state){.contact = GATE_UNREACHABLE};
	for (size_t i = 0; status == BK_OK && i < n; i++)
		if (i == 0 || gates[i].contact == GATE_RESPONDED)
			*best = gates[i];
	free(gates);
	return (status);
}

/* This program's own session shows that the gate works. */
static enum bk_status
probe_remotely(struct bk_runtime *s, struct single_server *server)
{
	struct bk_cluster_uri uri;
	struct gate_state gate;
	enum bk_status status;
	const char *why;

	if (bk_cluster_uri_parse(bk_common.cluster, &uri, &why) == -1)
		return (BK_ENOMEM);
	status = probe(s, uri.hosts, &gate);
	server->gate = SINGLE_GATE_UP;
	server->disk = gate.disk;
	(void)strlcpy(server->address, gate.name, sizeof(server->address));
	bk_cluster_uri_fini(&uri);
	return (status);
}

/* A socket at ANY_IPV6 also accepts IPv4, and the machine may have IPv6 disabled. */
static enum bk_status
probe_listener(struct bk_runtime *s, const char *address,
    struct gate_state *gate)
{
	enum bk_status status = probe(s, address, gate);
	char ipv4[32];

	if (status != BK_OK || gate->contact != GATE_UNREACHABLE ||
	    strncmp(address, ANY_IPV6, strlen(ANY_IPV6)) != 0)
		return (status);
	(void)snprintf(ipv4, sizeof(ipv4), "127.0.0.1:%.5s",
	    address + strlen(ANY_IPV6));
	return (probe(s, ipv4, gate));
}

static enum bk_gate_presence
find_gate(const struct bk_runtime *s, struct single_server *server)
{
	return (bk_gate_presence_find(s->meta->dir, server->address,
	    sizeof(server->address)));
}

/* A stopped gate gets the request too, because systemd or inetd may start it on demand. */
static enum bk_status
probe_locally(struct bk_runtime *s, struct single_server *server)
{
	struct gate_state gate;
	enum bk_status status;

	server->disk = bk_store_disk_measure(s->meta->dir);
	if (find_gate(s, server) == BK_GATE_NONE)
		return (BK_OK);
	if ((status = probe_listener(s, server->address, &gate)) != BK_OK)
		return (status);
	(void)strlcpy(server->why, gate.why, sizeof(server->why));
	if (find_gate(s, server) != BK_GATE_RUNNING)
		server->gate = SINGLE_GATE_STOPPED;
	else if (gate.contact == GATE_UNREACHABLE)
		server->gate = SINGLE_GATE_HIDDEN;
	else
		server->gate = gate.contact == GATE_RESPONDED ?
		    SINGLE_GATE_UP :
		    SINGLE_GATE_HUNG;
	return (BK_OK);
}

enum bk_status
single_server_probe(struct bk_runtime *s, struct single_server *server)
{
	*server = (struct single_server){.gate = SINGLE_NO_GATE};
	if (s->meta->serves_embedded)
		return (probe_remotely(s, server));
	return (s->meta->dir != NULL ? probe_locally(s, server) : BK_OK);
}
