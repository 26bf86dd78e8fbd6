/*
 * zookeeper_split.c - tests which roles of the ZooKeeper servers prove a split quorum.
 *
 * A round of probes is a string with a letter for each server:
 *
 *	0 to 2	a leader with this many followers	f	a follower
 *	d	a leader that cannot commit		s	a follower that cannot commit
 *	a	the first server under another name	n	a server without a quorum
 *	-	a server that does not respond		m	a follower that refuses "mntr"
 */
#include "bk-ledger/common/health/zookeeper_split.h"
#include "t/lib/tap.h"

#include <ctype.h>
#include <string.h>

#define SERVERS 3

static struct zookeeper_servers
probe(const char *roles, struct bk_zk_member *items)
{
	size_t n = strlen(roles);

	for (size_t i = 0; i < n; i++) {
		char role = roles[roles[i] == 'a' ? 0 : i];
		struct bk_zk_digests *d = &items[i].digests;

		items[i] = (struct bk_zk_member){.has_no_quorum = role == 'n'};
		if (role == 'n' || role == '-')
			continue;
		d->is_follower = role == 'f' || role == 's' || role == 'm';
		d->is_leader = d->are_learners_known = !d->is_follower;
		d->learners = isdigit(role) ? (size_t)(role - '0') : 0;
		d->quorum_size = role == 'm' ? 0 : SERVERS;
		if (roles[i] == 'a')
			d->session = items[0].digests.session + i;
		else if (role != 'd' && role != 's')
			d->session = (uint64_t)(i + 1) << 56;
	}
	return ((struct zookeeper_servers){.items = items, .n = n});
}

/* Check which servers are marked with an "x" after these rounds. NULL means no split. */
static void
check(const char *first, const char *second, bool is_bk_server,
    const char *expected, const char *name)
{
	struct bk_zk_member items[2][SERVERS];
	struct zookeeper_servers servers = probe(first, items[0]);
	struct zookeeper_servers again = probe(second, items[1]);
	char marks[SERVERS + 1] = "";

	servers.is_complete = again.is_complete = is_bk_server;
	if (zookeeper_seems_split(&servers))
		zookeeper_split_confirm(&servers, &again);
	for (size_t i = 0; i < servers.n; i++)
		marks[i] = servers.items[i].digests.mismatched ? 'x' : '.';
	ok(expected != NULL ? servers.is_split && strcmp(marks, expected) == 0 :
			      !servers.is_split && strchr(marks, 'x') == NULL,
	    "%s", name);
}

int
main(void)
{
	tap_case("a split quorum is reported");
	check("1f1", "1f1", false, "x.x", "two leaders are a split");
	check("1ff", "1ff", true, ".xx", "a leader lacks a follower");
	check("ffn", "ffn", true, "xx.", "the followers have no listed leader");

	tap_case("a healthy or electing ensemble is not split");
	check("2ff", "2ff", true, NULL, "one leader has all followers");
	check("1f-", "1f-", true, NULL, "a follower is down");
	check("nnn", "nnn", true, NULL, "no server has a quorum");
	check("df1", "df1", true, NULL, "a deposed leader does not count");
	check("1fs", "1fs", true, NULL, "a dropped follower does not count");
	check("1f1", "ff2", true, NULL, "the old leader has stepped down");
	check("1ff", "1f1", true, NULL,
	    "a leader elected between the probes does not count");
	check("1ff", "2ff", true, NULL, "a follower has just joined");
	check("ff-", "ff-", true, NULL, "a silent server may be the leader");
	check("1af", "1af", true, NULL, "a second name is no second leader");

	tap_case("an unlisted leader is reported only if the list is complete");
	check("fff", "fff", false, NULL, "a client's list may be old");
	check("ff", "ff", true, NULL, "an option may list only some servers");
	check("mm", "mm", true, NULL, "another ensemble's size may be unknown");
	return (tap_done());
}
