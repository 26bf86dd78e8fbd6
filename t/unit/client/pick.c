/*
 * pick.c - which bookies are chosen, with and without racks (metadata.md 6.3,
 * 6.4).
 */
#include "client/core/pick.h"
#include "t/lib/tap.h"
#include "t/sim/sim_cluster.h"

#define TURNS 200

/* Bookie bN is in rack N mod nracks; 0: it does not say. */
static int nracks;

static const char *
rack(void *arg, const char *id)
{
	static const char *const names[] = {"/a", "/b", "/c"};

	(void)arg;
	return (nracks == 0 ? "" : names[(id[1] - '0') % nracks]);
}

/* Racks that these are in. */
static int
spread(const char *const *ids, size_t n)
{
	unsigned seen = 0;
	size_t i;

	for (i = 0; i < n; i++)
		seen |= 1U << (ids[i][1] - '0') % nracks;
	return (__builtin_popcount(seen));
}

/* Positions that should be elsewhere, of b1 to b6 in two racks: odd and even. */
static void
test_misplaced(struct bk_client *client)
{
	static const char *const apart[] = {"b1:3181", "b2:3181"},
				 *const together[] = {"b1:3181", "b3:3181"},
				 *const stripes[] = {"b1:3181", "b3:3181",
				     "b2:3181", "b4:3181"};
	struct bk_quorum two = {2, 2, 2}, four = {4, 2, 2}, one = {2, 1, 1};
	const char *to;

	nracks = 2;
	is_int((int64_t)bk_pick_misplaced(client, &two, apart), 0,
	    "copies in two racks stay");
	is_int((int64_t)bk_pick_misplaced(client, &two, together), 2,
	    "of two in one rack the second should go");
	to = bk_pick_elsewhere(client, together[1], together, 2);
	ok(to != NULL && (to[1] - '0') % 2 == 0, "to the other one");
	is_int((int64_t)bk_pick_misplaced(client, &one, together), 0,
	    "single copies are anywhere");
	is_int((int64_t)bk_pick_misplaced(client, &four, stripes), 2 | 8,
	    "of stripes those whose neighbour is beside them");
	nracks = 0;
	is_int((int64_t)bk_pick_misplaced(client, &two, together), 0,
	    "without racks nothing is wrong");
}

int
main(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 6);
	struct bk_client *client = &sim_process_new(c, 3)->client;
	const char *out[8], *members[2];
	int turn, wrong = 0, same = 0;
	size_t n;

	client->candidates.rack = rack;
	is_int((int64_t)bk_pick(client, NULL, 0, 3, false, out), 3,
	    "three of six without racks");
	test_misplaced(client);
	nracks = 3;
	for (turn = 0; turn < TURNS; turn++) {
		n = bk_pick(client, NULL, 0, 3, false, out);
		wrong += n != 3 || spread(out, n) != 3;
	}
	is_int(wrong, 0, "three bookies are in three racks");
	nracks = 2;
	for (turn = wrong = 0; turn < TURNS; turn++) {
		n = bk_pick(client, NULL, 0, 5, false, out);
		wrong += n != 5 || spread(out, n) != 2;
		same += spread(out, 2) != 2 || spread(out + 1, 2) != 2;
	}
	is_int(wrong, 0, "five bookies are in both of two");
	is_int(same, 0, "and neighbours in different ones");
	for (turn = wrong = 0; turn < TURNS; turn++) {
		members[0] = "b0:3181";
		members[1] = "b1:3181";
		bk_pick_shun(client, members[1]);
		n = bk_pick(client, members, 2, 1, true, out);
		wrong +=
		    n != 1 || spread(out, 1) != 1 || (out[0][1] - '0') % 2 != 1;
	}
	is_int(wrong, 0, "a spare is in the rack of the one it replaces");
	sim_cluster_kill(c, 3, false, false);
	sim_cluster_kill(c, 5, false, false);
	wrong = 0;
	(void)sim_cluster_run(c, &(bool){false}, BK_SECOND);
	n = bk_pick(client, members, 2, 1, true, out);
	ok(n == 1 && (out[0][1] - '0') % 2 == 0,
	    "anywhere, if that rack has no other");
	is_int((int64_t)bk_pick(client, NULL, 0, 4, false, out), 4,
	    "all that are left, if as many are asked for");
	sim_cluster_free(c);
	return (tap_done());
}
