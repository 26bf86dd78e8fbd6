/*
 * peer_sync_faults.c - refuses each metadata request with which a hub takes over
 * the links of its predecessor. A link must have a node at all times, because the
 * other hubs would otherwise free its backlog.
 */
#include "hub-relay/core/remote.h"
#include "hub-relay/daemon/peer_sync.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_cluster.h"

#define MINUTE (60 * BK_SECOND)
#define PEER "far=unix:/far"

static const struct bk_hub_info predecessor = {.id = "0000000000000001",
    .host = "host",
    .tcp = "127.0.0.1:1",
    .pid = 1};

struct world {
	struct sim_cluster *c;
	struct bk_tree *other;
	struct bk_runtime runtime;
	struct remotes remotes;
	struct hub hub;
	struct peer_sync sync;
};

/* Store the node of a hub that names `peer` and is not running. */
static void
world_init(struct world *w, const char *peer)
{
	struct peer_node node = {.hub = predecessor};
	struct sim_process *p;

	*w = (struct world){.c = sim_cluster_new(1, 1),
	    .hub = {.runtime = &w->runtime,
		.remotes = &w->remotes,
		.region.name = "here"}};
	w->other = &sim_process_new(w->c, 3)->tree;
	p = sim_process_new(w->c, 3);
	w->runtime.env = p->env;
	w->runtime.tree = p->tree;
	if (bk_buf_put(&node.peers, peer, strlen(peer) + 1) != 0)
		err(1, "peers");
	require(peer_node_store(w->other, &node));
	bk_buf_fini(&node.peers);
}

static void
world_fini(struct world *w)
{
	peer_sync_fini(&w->sync);
	remotes_fini(&w->remotes);
	sim_cluster_free(w->c);
}

static size_t
count_nodes(const struct world *w)
{
	struct peer_node_list list;
	size_t n;

	require(peer_node_read(w->other, BK_NO_WATCH, &list));
	n = list.n;
	peer_node_list_fini(&list);
	return (n);
}

static bool
is_linked(const struct world *w, const char *region)
{
	return (remotes_find(&w->remotes, bk_text_bytes(region)) != NULL);
}

static bool
run_once(int n)
{
	static const char *peer = PEER;
	static const struct options o = {.peers = {&peer, 1}};
	struct meta_fault fault = {.kind = META_REFUSE_ONE, .skip = n};
	struct bk_hub_info self = predecessor;
	static struct world w;
	enum bk_status status;

	world_init(&w, PEER);
	self.id[0] = '1';
	meta_fault_arm(&fault, w.c->store, w.runtime.tree.meta);
	status = peer_sync_start(&w.sync, &w.hub, &self, &o);
	ok(count_nodes(&w) > 0, "request %d: the link has a node", n);
	if (status != BK_OK)
		peer_sync_reload(&w.sync, &o);
	sim_cluster_advance(w.c, 10 * BK_SECOND);
	fault.client = NULL;
	if (status == BK_OK)
		ok(is_linked(&w, "far"), "request %d: the hub serves it", n);
	if (!meta_fault_was_hit(&fault))
		is_int(count_nodes(&w), 1,
		    "the predecessor's node is replaced");
	ok(count_nodes(&w) > 0, "request %d: a node stays", n);
	world_fini(&w);
	return (meta_fault_was_hit(&fault));
}

static void
test_failed_update(void)
{
	static const char *peer = "near=unix:/near";
	static const struct bk_hub_info self = {.id = "0000000000000002",
	    .host = "other",
	    .unix_path = "/hub",
	    .pid = 2};
	static const struct options none, o = {.peers = {&peer, 1}};
	struct meta_fault fault = {.kind = META_REFUSE_ONE};
	static struct world w;

	tap_case("a new link gets its node despite a refused request");
	for (; fault.skip < 8; fault.skip++) {
		world_init(&w, PEER);
		require(peer_sync_start(&w.sync, &w.hub, &self, &none));
		sim_cluster_advance(w.c, BK_SECOND);
		meta_fault_arm(&fault, w.c->store, w.runtime.tree.meta);
		peer_sync_reload(&w.sync, &o);
		sim_cluster_advance(w.c, 10 * BK_SECOND);
		is_int(count_nodes(&w), 2, "request %d: both hubs have one",
		    fault.skip);
		world_fini(&w);
	}

	tap_case("a hub ignores another's invalid peer, and keeps its node");
	world_init(&w, "here=unix:/here");
	require(peer_sync_start(&w.sync, &w.hub, &self, &none));
	sim_cluster_advance(w.c, 2 * MINUTE);
	ok(!is_linked(&w, "here"), "the region is not linked to itself");
	is_int(count_nodes(&w), 1, "the node stays");
	world_fini(&w);
}

static void
test_unlink_of_running_hub(void)
{
	static const char *peers[] = {PEER, "near=unix:/near"};
	static const struct options o = {.peers = {peers, 2}};
	struct bk_hub_info self = predecessor;
	struct peer_node_list list;
	static struct world w;

	tap_case("a hub that was taken for stopped stores its link again");
	world_init(&w, PEER);
	self.id[0] = '1';
	require(peer_sync_start(&w.sync, &w.hub, &self, &o));
	require(peer_node_read(w.other, BK_NO_WATCH, &list));
	require(peer_node_drop(w.other, &list.of[0], "far"));
	is_int(peer_node_drop(w.other, &list.of[0], "near"), BK_EVERSION,
	    "a node that has changed is not overwritten");
	peer_node_list_fini(&list);
	sim_cluster_advance(w.c, 10 * BK_SECOND);
	require(peer_node_read(w.other, BK_NO_WATCH, &list));
	ok(peer_node_has(&list.of[0], "far"), "the node names the region");
	peer_node_list_fini(&list);
	world_fini(&w);
}

int
main(void)
{
	int n = 0;

	tap_case("a link keeps a node when a hub replaces its predecessor");
	while (run_once(n))
		n++;
	ok(n > 5, "the start makes several requests");
	test_failed_update();
	test_unlink_of_running_hub();
	return (tap_done());
}
