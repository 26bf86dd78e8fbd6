/*
 * admitted_follow.c - tests which keys a daemon accepts while the list of admitted keys
 * changes, is unreachable or goes back in time. files: in memory
 */
#include "base/log/log.h"
#include "daemon/admission/follow.h"
#include "meta/store/node.h"
#include "t/lib/fixtures/admitted_text.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "t/sim/meta/meta_mem.h"

#include <unistd.h>

#define LIST "/ledgers" BK_ADMITTED_PATH
#define GRANTS "/ledgers" BK_GRANTS_PATH
#define ACCEPTED (-1)

static char dir[200], peers[220], copy[220];
static struct mem_store *store;
static struct bk_meta *meta;
static struct bk_trust *trust;
static struct bk_admission *admission;
static enum bk_status
    refusal; /* The result of all writes, unless it is BK_OK. */
static unsigned nwrites;
static const char
    *next_list; /* It is stored just before the grants are read. */

static struct mem_plan
plan(void *, const struct mem_call *call)
{
	bool writes = strstr("create set remove multi", call->op) != NULL;

	nwrites += writes;
	if (next_list != NULL && strcmp(call->path, GRANTS) == 0) {
		mem_put(store, LIST, admitted_text(next_list));
		mem_put(store, GRANTS,
		    "bk-admitted-grants 1\nrestores 0\nweb\n");
		next_list = NULL;
	}
	return ((struct mem_plan){.refuse = writes ? refusal : BK_OK});
}

static void
wait_for(int64_t seconds)
{
	mem_store_run_for(store, seconds * BK_SECOND + BK_MS);
}

static void
put_list(const char *lines)
{
	mem_put(store, LIST, admitted_text(lines));
	wait_for(0);
}

static bool
is_stored(const char *lines)
{
	struct bk_bytes data;

	return (mem_get(store, LIST, &data, &(struct bk_node_stat){0}) &&
	    bk_bytes_equal(data, bk_text_bytes(admitted_text(lines))));
}

static bool
has_grants(const char *lines)
{
	struct bk_bytes data;
	char text[100];

	(void)snprintf(text, sizeof(text), "bk-admitted-grants 1\n%s", lines);
	return (mem_get(store, GRANTS, &data, &(struct bk_node_stat){0}) &&
	    bk_bytes_equal(data, bk_text_bytes(text)));
}

static void
write_file(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	if (f == NULL || fputs(text, f) == EOF || fclose(f) != 0)
		err(1, "%s", path);
}

/* Return ACCEPTED, or why the key is not. */
static int
verdict(int key)
{
	return (bk_trust_find(trust, NULL, admitted_key(key)) != NULL ?
		ACCEPTED :
		(int)bk_trust_why_absent(trust, admitted_key(key)));
}

static void
start(const char *kind)
{
	admission =
	    bk_admission_follow(meta, "/ledgers", trust, kind, "1", dir);
	wait_for(0);
}

static void
begin(const char *lines)
{
	char why[BK_TRUST_WHY];

	test_dir_make(dir, sizeof(dir));
	(void)snprintf(peers, sizeof(peers), "%s/peers", dir);
	(void)snprintf(copy, sizeof(copy), "%s/admitted", dir);
	write_file(peers, "");
	trust = bk_trust_open(NULL, peers, why);
	store = mem_store_new(NULL);
	mem_store_plan(store, plan, NULL);
	meta = mem_client_new(store, NULL, NULL);
	refusal = BK_OK;
	wait_for(1);
	if (lines != NULL)
		put_list(lines);
}

static void
end(void)
{
	bk_admission_stop(admission);
	bk_meta_close(meta);
	mem_store_free(store);
	bk_trust_close(trust);
	test_dir_remove(dir);
}

static void
test_applicability(void)
{
	char why[BK_TRUST_WHY];
	struct bk_trust *open = bk_trust_open(NULL, NULL, why);

	tap_case("the list applies only where no client can admit itself");
	begin("key web #1 own\n");
	ok(bk_admission_follow(meta, "/", NULL, "hub", "1", NULL) == NULL &&
		bk_admission_follow(meta, "/", open, "hub", "1", NULL) == NULL,
	    "not without a peers file");
	meta->kind = "zookeeper";
	start("bookie");
	is_int(verdict(1), BK_KEY_UNKNOWN, "nor at a client of ZooKeeper");
	admission =
	    bk_admission_follow(meta, "/ledgers", trust, "gate", "1", NULL);
	wait_for(0);
	is_int(verdict(1), ACCEPTED, "except at a gate");
	bk_trust_close(open);
	end();
}

static void
test_rights(void)
{
	char lines[BK_ADMITTED_RIGHTS_MAX + 100];
	uint64_t since;

	tap_case("a key whose rights are unknown or unlimited is refused");
	begin(
	    "key a #1 own read\nkey b #2 own later\nkey c #3 \nkey d #4 read\n");
	start("bookie");
	is_int(verdict(1), ACCEPTED, "valid rights");
	for (int key = 2; key <= 5; key++)
		is_int(verdict(key), BK_KEY_UNADMITTED, "key %d", key);

	tap_case("only a change of its rights ends a key's connections");
	since = bk_trust_find(trust, NULL, admitted_key(1))->since;
	put_list("key a #1 own read\n");
	is_int(bk_trust_find(trust, NULL, admitted_key(1))->since, since,
	    "another change");
	put_list("key a #1 own\n");
	ok(bk_trust_find(trust, NULL, admitted_key(1))->since > since,
	    "the rights");

	tap_case("rights are never cut to a wider pattern");
	(void)snprintf(lines, sizeof(lines), "key a #1 own%*sread=x\n",
	    BK_ADMITTED_RIGHTS_MAX - 7, "");
	put_list(lines);
	is_int(verdict(1), BK_KEY_UNADMITTED, "the key is refused");
	end();
}

static void
test_outage(const char *kind)
{
	bool is_gate = strcmp(kind, "gate") == 0;

	tap_case("a %s that is cut off decides only what it can know", kind);
	begin("revoked db #2\nkey web #1 own\n");
	start(kind);
	wait_for(10);
	is_int(verdict(1), ACCEPTED, "an admitted key");
	is_int(verdict(3), BK_KEY_UNADMITTED, "an unknown key");
	mem_client_cut(meta);
	wait_for(10);
	is_int(verdict(1), is_gate ? BK_KEY_UNDECIDED : ACCEPTED,
	    "the admitted key in an outage");
	is_int(verdict(2), BK_KEY_REVOKED, "a revoked key");
	is_int(verdict(3), BK_KEY_UNDECIDED, "the unknown key may retry");
	bk_admission_stop(admission);
	start(kind);
	is_int(verdict(3), BK_KEY_UNDECIDED, "also after a restart");
	wait_for(4);
	is_int(verdict(1), is_gate ? BK_KEY_UNDECIDED : ACCEPTED,
	    "the admitted key after a restart");
	end();
}

static void
test_first_list(void)
{
	tap_case("a key may retry while the first list is on its way");
	begin(NULL);
	start("bookie");
	is_int(verdict(1), BK_KEY_UNKNOWN, "there is no list");
	mem_client_cut(meta);
	wait_for(10);
	is_int(verdict(1), BK_KEY_UNDECIDED, "there may be one");
	end();
	begin(NULL);
	mem_client_cut(meta);
	start("bookie");
	is_int(verdict(1), BK_KEY_UNDECIDED, "the daemon has not looked yet");
	end();
	begin(NULL);
	start("bookie");
	mem_put(store, LIST, admitted_text("key web #1 own\n"));
	while (verdict(1) == BK_KEY_UNKNOWN && mem_store_step(store))
		continue;
	is_int(verdict(1), BK_KEY_UNDECIDED, "the list has changed");
	wait_for(0);
	is_int(verdict(1), ACCEPTED, "it has arrived");
	end();
}

static void
test_revocations(void)
{
	tap_case("the first use of a new key revokes the older one");
	begin("key web #1 own\nkey web #2 own\n");
	start("bookie");
	nwrites = 0;
	wait_for(3);
	is_int(nwrites, 0, "an unchanged list causes no writes");
	bk_trust_connected(trust, admitted_key(2));
	wait_for(0);
	is_int(verdict(1), BK_KEY_REVOKED, "the older key");
	ok(is_stored("revoked web #1\nkey web #2 own\n"), "that is stored");

	tap_case("a revocation applies even if the store refuses writes");
	refusal = BK_EIO;
	put_list("revoked web #1\nrevoked web #2\n");
	is_int(verdict(2), BK_KEY_REVOKED, "the key");
	end();
}

static void
test_older_list(const char *kind)
{
	bool is_gate = strcmp(kind, "gate") == 0;

	tap_case("a %s repairs a list that has gone back in time", kind);
	begin("revoked db #2\nkey web #1 own\n");
	start(kind);
	put_list("key db #2 own\nkey web #1 own\n");
	is_int(verdict(2), BK_KEY_REVOKED, "a revoked key stays revoked");
	ok(is_stored("revoked db #2\nkey web #1 own\n"), "also in the store");
	put_list("revoked db #2\n");
	is_int(verdict(1), is_gate ? ACCEPTED : BK_KEY_UNADMITTED,
	    "only a gate admits a lost key again");
	is_int(is_stored("revoked db #2\n"), !is_gate, "and stores it");
	end();
}

/* Create the list's node again, and raise it to this version. */
static void
restore_list(const char *lines, int version)
{
	mem_remove(store, LIST "/bookie 1");
	mem_remove(store, LIST);
	wait_for(1);
	/* Unlike mem_put(), this gives the node a time of creation. */
	(void)bk_node_create(meta, LIST, bk_text_bytes(admitted_text(lines)),
	    BK_NODE_PERSISTENT, NULL);
	for (int i = 0; i < version; i++)
		mem_put(store, LIST, admitted_text(lines));
}

/* Make the daemon's copy newer than the node, as if the store were an old copy. */
static void
advance_copy(void)
{
	struct bk_admitted saved;

	(void)bk_admitted_load(copy, &saved);
	bk_admitted_load_origin(copy, &saved);
	saved.version += 10;
	(void)bk_admitted_save_origin(copy, &saved);
	bk_admitted_fini(&saved);
}

static void
test_restored_rights(void)
{
	static const char wide[] = "key web #1 own admin\n";

	tap_case("a restored list gives no right that the daemon's copy lacks");
	begin("");
	restore_list("key web #1 own\n", 0);
	start("bookie");
	bk_admission_stop(admission);
	restore_list(wide, 5);
	start("bookie");
	ok(is_stored("key web #1 own\n"), "in another node");
	put_list(wide);
	ok(is_stored(wide), "a later version is not a restored one");
	put_list("key web #1 own\n");
	bk_admission_stop(admission);
	advance_copy();
	put_list(wide);
	start("bookie");
	ok(is_stored("key web #1 own\n"), "in an earlier version of the node");
	end();

	begin("");
	restore_list(wide, 0);
	write_file(copy, admitted_text("key web #1 own\n"));
	start("bookie");
	ok(is_stored(wide), "a copy of unknown origin proves no restore");
	end();
}

static enum bk_status
grant(void *, struct bk_admitted *l)
{
	return (bk_admitted_set_rights(l, "web", "own read", true));
}

static enum bk_status
count_restore(void *, struct bk_admitted *l)
{
	bk_grants_forget(l);
	l->restores++;
	return (BK_OK);
}

static void
update(bk_admitted_edit *edit)
{
	struct bk_tree tree = {.meta = meta, .root = "/ledgers"};
	struct bk_admitted l;

	is_int(bk_admitted_update(&tree, edit, NULL, &l), BK_OK, "the update");
	bk_admitted_fini(&l);
}

static const char narrow[] = "key web #1 own\nkey db #2 own\n",
		  restored[] = "key web #1 own admin\nkey db #2 own admin\n",
		  granted[] = "key web #1 own read\nkey db #2 own\n";

/* Leave a stopped daemon whose copy is from version 10 of the node. */
static void
begin_with_copy(const char *lines)
{
	begin("");
	restore_list(lines, 10);
	start("bookie");
	bk_admission_stop(admission);
	admission = NULL;
}

static void
test_grants_in_new_node(void)
{
	struct bk_admitted l;

	tap_case("rights that were granted after a restore stay");
	begin_with_copy(narrow);
	restore_list(restored, 0);
	update(grant);
	start("bookie");
	ok(is_stored(granted), "and only those");
	end();

	begin_with_copy(narrow);
	restore_list(restored, 0);
	refusal = BK_EIO;
	start("bookie");
	refusal = BK_OK;
	update(grant);
	wait_for(2);
	ok(is_stored(granted), "also if they precede the daemon's write");
	end();

	begin_with_copy("revoked web #1\nkey web #3 own\n");
	restore_list("key web #1 own\n", 0);
	update(grant);
	start("gate");
	ok(is_stored("revoked web #1\nkey web #3 own read\n"),
	    "also for a newer key that a gate supplies");
	ok(has_grants("restores 0\nweb\n"), "which keeps the grant");
	end();

	tap_case("a grant does not apply to an earlier version of the list");
	begin_with_copy(narrow);
	restore_list(restored, 0);
	next_list = "key web #1 own read\n";
	is_int(bk_admitted_read(&(struct bk_tree){.meta = meta,
				    .root = "/ledgers"},
		   &l),
	    BK_OK, "the read");
	is_int(l.nkeys, 1, "it returns the later version");
	bk_admitted_fini(&l);
	end();

	tap_case("the grants of a deleted list do not count");
	begin_with_copy(narrow);
	update(grant);
	restore_list(restored, 0);
	start("bookie");
	ok(is_stored(narrow), "the rights are narrowed");
	end();

	tap_case("unreadable grants do not count");
	for (int i = 0; i < 2; i++) {
		begin_with_copy(narrow);
		restore_list(restored, 0);
		mem_put(store, GRANTS,
		    i == 0 ? "bk-admitted-grants 2\nrestores 0\nweb\n" :
			     "bk-admitted-grants 1\nweb\nweb\n");
		start("bookie");
		ok(is_stored(narrow), "the rights are narrowed");
		end();
	}
}

static void
test_grants_in_old_copy(void)
{
	tap_case("the grants in an old copy of the store do not count");
	begin_with_copy(narrow);
	update(count_restore);
	start("bookie");
	bk_admission_stop(admission);
	advance_copy();
	update(grant);
	refusal = BK_EIO;
	start("bookie");
	bk_admission_stop(admission);
	refusal = BK_OK;
	start("bookie");
	ok(is_stored(narrow), "not even after a failed write and a restart");
	end();

	tap_case("a counted restore separates old rights from new grants");
	for (int is_ahead = 0; is_ahead < 2; is_ahead++) {
		begin_with_copy(narrow);
		if (is_ahead)
			advance_copy();
		put_list(restored);
		update(count_restore);
		update(grant);
		start("bookie");
		ok(is_stored(granted), "the daemon's version is %s",
		    is_ahead ? "higher" : "lower");
		end();
	}
}

static void
test_missing_list(void)
{
	tap_case("a gate restores a missing list, unless it saw the deletion");
	begin(NULL);
	write_file(copy, admitted_text("revoked db #2\nkey web #1 own\n"));
	start("gate");
	ok(is_stored("revoked db #2\nkey web #1 own\n"), "from its copy");
	wait_for(2);
	mem_remove(store, LIST "/gate 1");
	mem_remove(store, LIST);
	wait_for(2);
	is_int(verdict(1), BK_KEY_UNADMITTED, "a deletion ends the admission");
	is_int(verdict(2), BK_KEY_REVOKED, "but not the revocation");
	ok(!is_stored("revoked db #2\n"), "nothing is written back");
	end();
}

int
main(void)
{
	bk_log_init("admitted_follow", BK_LOG_ERROR, true);
	test_applicability();
	test_rights();
	test_outage("bookie");
	test_outage("gate");
	test_first_list();
	test_revocations();
	test_older_list("bookie");
	test_older_list("gate");
	test_restored_rights();
	test_grants_in_new_node();
	test_grants_in_old_copy();
	test_missing_list();
	return (tap_done());
}
