/*
 * under.c - Apache's under-replication tree over the store in memory: marks
 * and locks as Java writes them (t/data/peer/metadata.txt), the switch, the
 * delay, the election.
 */
#include "meta/underrep/under.h"
#include "t/lib/mem_fixture.h"
#include "t/lib/tap.h"

#include <bsd/string.h>
#include <stdlib.h>

#define MARK \
	"/ledgers/underreplication/ledgers/0000/0000/0000/0050/" \
	"urL0000000080"
#define LOCK "/ledgers/underreplication/locks/urL0000000080"

static char seen_text[300];
static struct bk_mark seen_mark;
static char seen_missing[200];
static int64_t walked[10];
static size_t nwalked;

static void
on_text(void *arg, enum bk_status status, const char *text)
{
	(void)strlcpy(seen_text, text != NULL ? text : "", sizeof(seen_text));
	fixture_on_done(arg, status);
}

static void
on_mark(void *arg, enum bk_status status, const struct bk_mark *mark)
{
	size_t i;

	seen_missing[0] = '\0';
	if (mark != NULL) {
		seen_mark = *mark;
		for (i = 0; i < mark->nmissing; i++) {
			(void)strlcat(seen_missing, mark->missing[i],
			    sizeof(seen_missing));
			(void)strlcat(seen_missing, " ", sizeof(seen_missing));
		}
	}
	fixture_on_done(arg, status);
}

static bool
each(void *arg, int64_t ledger_id)
{
	(void)arg;
	walked[nwalked++] = ledger_id;
	return (nwalked < 10);
}

static const char *
text_of(struct fixture *f, const char *path)
{
	static char text[400];
	struct bk_node_stat stat;
	struct bk_bytes data;

	if (!mem_get(f->store, path, &data, &stat))
		return (NULL);
	memcpy(text, data.data, data.len);
	text[data.len] = '\0';
	return (text);
}

static enum bk_status
mark(struct fixture *f, int64_t id, const char *a, const char *b, int64_t ms)
{
	const char *missing[] = {a, b};

	bk_under_mark(&f->tree, id, missing, b != NULL ? 2 : 1, ms,
	    fixture_on_done, f);
	return (fixture_wait(f));
}

static enum bk_status
read_mark(struct fixture *f, int64_t id)
{
	bk_under_read(&f->tree, id, on_mark, f);
	return (fixture_wait(f));
}

static void
opening(void)
{
	static const char *const steps[] = {
	    "create /ledgers/underreplication persistent -",
	    "create /ledgers/underreplication/ledgers persistent -",
	    "create /ledgers/underreplication/locks persistent -",
	    ("create /ledgers/underreplication/LAYOUT persistent "
	     "747970653a20224241534943220a76657273696f6e3a20310a"),
	};
	struct fixture f;
	size_t i;

	fixture_init(&f);
	mem_put(f.store, "/ledgers", "");
	fixture_clear(&f);
	bk_under_open(&f.tree, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "the tree is made");
	for (i = 0; i < 4; i++)
		is_int(fixture_count(&f, steps[i]), 1, "step %zu as Java's", i);
	bk_under_open(&f.tree, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "and found");
	mem_put(f.store, "/ledgers/underreplication/LAYOUT", "type: \"X\"\n");
	bk_under_open(&f.tree, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_ECONFIG, "one of another kind is refused");
	fixture_fini(&f);
}

static void
marks(void)
{
	struct fixture f;

	fixture_init(&f);
	is_int(mark(&f, 80, "127.0.0.1:3282", NULL, 1796095318762), BK_OK,
	    "a ledger is marked");
	is_str(text_of(&f, MARK),
	    "replica: \"127.0.0.1:3282\"\nctime: 1796095318762\n",
	    "as Java does it");
	fixture_clear(&f);
	is_int(mark(&f, 80, "127.0.0.1:3282", NULL, 5), BK_OK, "again");
	is_int((int64_t)f.ntrace, 0, "writes nothing");
	is_int(mark(&f, 80, "127.0.0.1:3282", "b:1", 7), BK_OK, "one more");
	is_str(text_of(&f, MARK),
	    "replica: \"127.0.0.1:3282\"\nreplica: \"b:1\"\nctime: 7\n",
	    "is appended");
	is_int(read_mark(&f, 80), BK_OK, "it is read");
	is_str(seen_missing, "127.0.0.1:3282 b:1 ", "with its bookies");
	is_int(seen_mark.version, 1, "and version");
	is_int(mark(&f, INT64_C(4294967301), "b:1", NULL, 1), BK_OK,
	    "a big id");
	ok(text_of(&f,
	       "/ledgers/underreplication/ledgers/0000/0001/0000/0005/"
	       "urL4294967301") != NULL,
	    "lies where Java looks for it");
	nwalked = 0;
	bk_under_walk(&f.tree, each, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "all are walked");
	ok(nwalked == 2 && walked[0] + walked[1] == INT64_C(4294967381),
	    "both are met");
	bk_under_whole(&f.tree, 80, 0, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_EVERSION,
	    "a mark made anew meanwhile is left");
	bk_under_whole(&f.tree, 80, 1, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "a mark is taken away");
	is_int(fixture_count(&f,
		   "delete /ledgers/underreplication/ledgers/0000/0000"),
	    4, "with the directories that are empty");
	ok(text_of(&f, "/ledgers/underreplication/ledgers/0000/0001") != NULL,
	    "and no others");
	bk_under_whole(&f.tree, 80, 1, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "one that is gone is fine");
	is_int(read_mark(&f, 80), BK_ENONODE, "there is none");
	mem_put(f.store, MARK, "rubbish");
	is_int(mark(&f, 80, "b:1", NULL, 1), BK_EBADMETA,
	    "a mark that cannot be read is not overwritten");
	is_int(read_mark(&f, 80), BK_OK, "but may be worked on");
	fixture_fini(&f);
}

static void
lost_answers(void)
{
	struct fixture_loss loss = {"create", "urL", 1,
	    {.fate = MEM_LOSE_ANSWER}};
	struct fixture f;

	fixture_init(&f);
	fixture_lose(&f, &loss);
	is_int(mark(&f, 80, "b:1", NULL, 1), BK_OK, "a mark's answer is lost");
	loss = (struct fixture_loss){"create", "urL", 1,
	    {.fate = MEM_LOSE_ANSWER}};
	bk_under_lock(&f.tree, 80, "me", fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "a lock's answer is lost: it is ours");
	loss = (struct fixture_loss){"remove", "urL", 1,
	    {.fate = MEM_LOSE_ANSWER}};
	bk_under_whole(&f.tree, 80, 0, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "a removal's answer is lost");
	fixture_fini(&f);
}

static void
locks(void)
{
	struct bk_tree other;
	struct fixture f;

	fixture_init(&f);
	other = fixture_tree(&f);
	bk_under_lock(&f.tree, 80, "localhost", fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "a ledger is locked");
	is_str(text_of(&f, LOCK), "bookieId: \"localhost\"\n",
	    "as Java does it");
	bk_under_lock(&other, 80, "x", fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_EHELD, "once");
	bk_under_holder(&other, 80, on_text, &f);
	is_int(fixture_wait(&f), BK_OK, "who has it");
	is_str(seen_text, "localhost", "can be told");
	bk_under_held(&f.tree, 80, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "it is ours");
	bk_under_held(&other, 80, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_EHELD, "and not the other's");
	bk_under_unlock(&other, 80, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "who has none gives none back");
	ok(text_of(&f, LOCK) != NULL, "it is still there");
	mem_client_expire(f.tree.meta);
	bk_under_held(&f.tree, 80, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_ENONODE, "it is gone with the session");
	bk_under_lock(&other, 80, "x", fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "and another's now");
	bk_under_unlock(&other, 80, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "given back");
	ok(text_of(&f, LOCK) == NULL, "it is free");
	bk_meta_close(other.meta);
	fixture_fini(&f);
}

static struct bk_under_switch seen_switch;

static void
on_switch(void *arg, enum bk_status status, const struct bk_under_switch *s)
{
	if (s != NULL)
		seen_switch = *s;
	fixture_on_done(arg, status);
}

static bool
is_off(struct fixture *f, int64_t now_ms)
{
	bk_under_switch(&f->tree, now_ms, on_switch, f);
	return (fixture_wait(f) == BK_OK && seen_switch.off);
}

static void
the_switch(void)
{
	struct fixture f;

	fixture_init(&f);
	ok(!is_off(&f, 1000), "repair is on");
	bk_under_set_switch(&f.tree, 5000, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "it is switched off for a while");
	ok(text_of(&f, "/ledgers/underreplication/disable") != NULL,
	    "Java sees it");
	ok(is_off(&f, 4999) && seen_switch.until_ms == 5000, "until then");
	ok(!is_off(&f, 5000), "and no longer");
	ok(text_of(&f, "/ledgers/underreplication/disable") == NULL,
	    "for Java neither");
	mem_put(f.store, "/ledgers/underreplication/disable", "");
	ok(is_off(&f, INT64_MAX) && seen_switch.until_ms == 0,
	    "Java's has no end");
	bk_under_set_switch(&f.tree, 0, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "on again");
	ok(!is_off(&f, 1), "it is on");
	fixture_fini(&f);
}

static void
on_delay(void *arg, enum bk_status status, int64_t seconds)
{
	fixture_on_id(arg, status, seconds);
}

static void
numbers(void)
{
	struct fixture f;

	fixture_init(&f);
	mem_put(f.store, "/ledgers/underreplication", "");
	bk_under_delay(&f.tree, BK_NO_WATCH, on_delay, &f);
	is_int(fixture_wait(&f), BK_ENONODE, "no delay was set");
	bk_under_set_delay(&f.tree, 600, fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "it is set");
	is_str(text_of(&f, "/ledgers/underreplication/lostBookieRecoveryDelay"),
	    "600", "as Java does it");
	bk_under_delay(&f.tree, BK_NO_WATCH, on_delay, &f);
	ok(fixture_wait(&f) == BK_OK && f.id == 600, "and read");
	bk_under_checked(&f.tree, fixture_on_id, &f);
	is_int(fixture_wait(&f), BK_ENONODE, "nothing was checked yet");
	bk_under_set_checked(&f.tree, INT64_C(1700000000000), fixture_on_done,
	    &f);
	is_int(fixture_wait(&f), BK_OK, "a check is noted");
	is_int(fixture_count(&f,
		   "create /ledgers/underreplication/checkallledgersctime "
		   "persistent 0880d095ffbc31"),
	    1, "as Java does it");
	bk_under_checked(&f.tree, fixture_on_id, &f);
	ok(fixture_wait(&f) == BK_OK && f.id == INT64_C(1700000000000),
	    "and read");
	fixture_fini(&f);
}

static void
on_chosen(void *arg, bool auditor)
{
	*(bool *)arg = auditor;
}

static void
election(void)
{
	struct fixture_loss loss = {"create", "V_", 1,
	    {.fate = MEM_LOSE_ANSWER}};
	struct bk_tree one, two;
	struct bk_election *a, *b;
	bool first = false, second = false;
	struct fixture f;

	fixture_init(&f);
	mem_put(f.store, "/ledgers/underreplication/auditorelection", "");
	one = fixture_tree(&f);
	two = fixture_tree(&f);
	fixture_lose(&f, &loss);
	a = bk_election_new(&one, "127.0.0.1:3281", on_chosen, &first);
	mem_store_run_for(f.store, 3 * BK_SECOND);
	ok(first, "the only candidate is chosen, although an answer was lost");
	is_int(fixture_count(&f,
		   "create /ledgers/underreplication/auditorelection/"
		   "V_0000000000 ephemeral 626f6f6b696549643a20223132372e302e"
		   "302e313a33323831220a"),
	    1, "its vote is as Java's");
	fixture_lose(&f, NULL);
	b = bk_election_new(&two, "two", on_chosen, &second);
	mem_store_run_for(f.store, 3 * BK_SECOND);
	ok(first && !second, "there is one auditor");
	bk_election_auditor(&f.tree, on_text, &f);
	ok(fixture_wait(&f) == BK_OK &&
		strcmp(seen_text, "127.0.0.1:3281") == 0,
	    "everybody may know who");
	/* It is told when it counts the votes already. */
	loss = (struct fixture_loss){"children", "auditorelection", 1,
	    {.answer_delay = BK_SECOND}};
	fixture_lose(&f, &loss);
	mem_client_expire(two.meta);
	mem_store_run_for(f.store, BK_SECOND / 2);
	bk_election_renew(b);
	mem_store_run_for(f.store, 3 * BK_SECOND);
	ok(first && !second, "the one who waits loses its session");
	mem_client_expire(one.meta);
	bk_election_renew(a);
	mem_store_run_for(f.store, 3 * BK_SECOND);
	ok(!first && second, "a session ends: the other one takes over");
	bk_election_free(b);
	mem_store_run_for(f.store, 3 * BK_SECOND);
	ok(first, "and gives it back");
	bk_election_free(a);
	mem_store_run_for(f.store, BK_SECOND);
	bk_election_auditor(&f.tree, on_text, &f);
	is_int(fixture_wait(&f), BK_ENONODE, "nobody is left");
	bk_meta_close(one.meta);
	bk_meta_close(two.meta);
	fixture_fini(&f);
}

int
main(void)
{
	opening();
	marks();
	lost_answers();
	locks();
	the_switch();
	numbers();
	election();
	return (tap_done());
}
