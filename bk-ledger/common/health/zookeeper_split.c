/* zookeeper_split.c - compares the roles of the ZooKeeper servers. */
#include "bk-ledger/common/health/zookeeper_split.h"

#include <string.h>
#include <unistd.h>

/* Two session ids that are closer than this come from one server. A server counts up from
 * a number that consists of its id, its start time in milliseconds and 16 zero bits. */
#define SESSIONS_APART 4096

enum split { NO_SPLIT, SEVERAL_LEADERS, UNLISTED_LEADER };

bool
zookeeper_is_bk_server(void)
{
	/* Neither suffices: an unsecured cluster has no keys, and only root and the user bk
	 * can see the membership file. */
	return (access("/etc/bk/server-keys", F_OK) == 0 ||
	    access("/var/lib/bk-zookeeper/membership", F_OK) == 0);
}

static enum split
find_split(const struct zookeeper_servers *servers)
{
	const struct bk_zk_digests *leader = NULL;
	bool is_list_complete = servers->is_complete, are_roles_known = true,
	     has_stray_follower;
	size_t followers = 0;

	for (size_t i = 0; i < servers->n; i++) {
		const struct bk_zk_digests *d = &servers->items[i].digests;

		if (d->is_leader && leader != NULL)
			return (SEVERAL_LEADERS);
		if (d->is_leader)
			leader = d;
		followers += d->is_follower;
		are_roles_known &= d->is_leader || d->is_follower ||
		    servers->items[i].has_no_quorum;
		/* An option may have selected some of the servers, or another ensemble.
		 * The servers of bk-server always report the size of their quorum. */
		if (d->is_leader || d->is_follower)
			is_list_complete &=
			    d->quorum_size > 0 && d->quorum_size <= servers->n;
	}
	/* A follower does not name its leader, but a leader counts its followers. A server
	 * that does not respond may be the leader. */
	if (leader != NULL)
		has_stray_follower =
		    leader->are_learners_known && followers > leader->learners;
	else
		has_stray_follower = are_roles_known && followers > 0;
	return (is_list_complete && has_stray_follower ? UNLISTED_LEADER :
							 NO_SPLIT);
}

bool
zookeeper_seems_split(const struct zookeeper_servers *servers)
{
	return (find_split(servers) != NO_SPLIT);
}

/* Return whether server `i` is an earlier server under another name or address. */
static bool
is_alias(const struct zookeeper_servers *servers, size_t i)
{
	uint64_t session = servers->items[i].digests.session;

	while (i-- > 0) {
		uint64_t other = servers->items[i].digests.session;

		if ((session > other ? session - other : other - session) <
		    SESSIONS_APART)
			return (true);
	}
	return (false);
}

static bool
has_kept_role(const struct bk_zk_member *before,
    const struct bk_zk_member *after)
{
	return (strcmp(before->name, after->name) == 0 &&
	    before->digests.is_leader == after->digests.is_leader &&
	    before->digests.is_follower == after->digests.is_follower);
}

bool
zookeeper_split_recurs(const struct zookeeper_servers *servers,
    struct zookeeper_servers *again)
{
	if (again->n != servers->n)
		return (false);
	for (size_t i = 0; i < again->n; i++) {
		struct bk_zk_member *m = &again->items[i];

		if (!has_kept_role(&servers->items[i], m) ||
		    m->digests.session == 0 || is_alias(again, i))
			m->digests.is_leader = m->digests.is_follower = false;
	}
	return (find_split(again) != NO_SPLIT);
}

void
zookeeper_split_confirm(struct zookeeper_servers *servers,
    struct zookeeper_servers *again)
{
	enum split split;

	if (!zookeeper_split_recurs(servers, again))
		return;
	split = find_split(again);
	servers->is_split = true;
	for (size_t i = 0; i < again->n; i++) {
		const struct bk_zk_digests *proven = &again->items[i].digests;
		struct bk_zk_digests *d = &servers->items[i].digests;

		d->mismatched = split == SEVERAL_LEADERS ? proven->is_leader :
							   proven->is_follower;
		d->are_known |= d->mismatched;
	}
}
