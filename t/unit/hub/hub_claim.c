/*
 * hub_claim.c - tests that a claim changes a shard's node one step at a time,
 * even if responses of the metadata store are lost, until another hub takes the
 * shard.
 */
#include "t/lib/fixtures/hub_owner.h"

/* A change that appends one ledger to the node. */
static bool
add_one(void *arg, struct bk_shard *s)
{
	struct owner *o = arg;
	struct bk_shard_ledger *grown;

	grown =
	    sim_need(reallocarray(s->ledgers, s->nledgers + 1, sizeof(*grown)));
	s->ledgers = grown;
	grown[s->nledgers++] = (struct bk_shard_ledger){.first = s->next,
	    .last = s->next,
	    .ledger_id = 100 + (int64_t)s->next};
	s->next++;
	o->put++;
	return (true);
}

static bool
nothing(void *arg, struct bk_shard *s)
{
	(void)arg;
	s->next = 999;
	return (false);
}

static enum bk_status
change(struct owner *o)
{
	claim_change(o->claim, add_one, owner_done, o);
	return (owner_wait(o));
}

static void
test_owner(void)
{
	struct sim_cluster *c = sim_cluster_new(31, 1);
	struct owner a = {0}, b = {0};

	is_int(owner_claim(&a, c, "a"), BK_OK, "the first owner");
	is_int(claim_at(a.claim)->epoch, 1, "has epoch 1");
	claim_change(a.claim, add_one, owner_done, &a);
	claim_change(a.claim, add_one, owner_done, &a);
	is_int(a.put, 0, "nothing happens inside the call");
	is_int(change(&a), BK_OK, "a change");
	owner_rest(&a, BK_SECOND);
	a.done = false; /* discard the completions of the earlier changes */
	is_int(claim_at(a.claim)->nledgers, 3, "and those before, in order");
	claim_change(a.claim, nothing, owner_done, &a);
	is_int(owner_wait(&a), BK_OK, "a change that is none");
	is_int(claim_at(a.claim)->next, 4, "changes nothing");
	(void)owner_look(&a);
	is_int(a.version, 3, "and writes nothing");
	bk_shard_fini(&a.at);

	is_int(owner_claim(&b, c, "b"), BK_OK, "the second owner");
	ok(claim_at(b.claim)->epoch == 2 && claim_at(b.claim)->nledgers == 3,
	    "goes on from there");
	is_int(change(&a), BK_EFENCED, "then the first one is told");
	is_int(change(&a), BK_EFENCED, "each time");
	is_int(change(&b), BK_OK, "the second one is not disturbed");
	claim_release(a.claim, owner_done, &a);
	is_int(owner_wait(&a), BK_OK, "what is lost is easily released");
	claim_release(b.claim, owner_done, &b);
	is_int(owner_wait(&b), BK_OK, "and what is not");
	(void)owner_look(&b);
	ok(b.at.owner[0] == '\0' && b.at.nledgers == 4,
	    "it has no owner then, and all it had");
	bk_shard_fini(&b.at);
	sim_cluster_free(c);
}

static void
test_race(void)
{
	struct sim_cluster *c = sim_cluster_new(32, 1);
	struct owner a = {.c = c}, b = {.c = c};
	struct bk_shard none = {0};
	enum bk_status first, second;

	a.p = sim_process_new(c, 3);
	b.p = sim_process_new(c, 3);
	(void)claim_take(&a.p->tree, SHARD, &none, -1, "000000000000000a",
	    owner_took, &a);
	(void)claim_take(&b.p->tree, SHARD, &none, -1, "000000000000000b",
	    owner_took, &b);
	first = owner_wait(&a);
	second = owner_wait(&b);
	ok((first == BK_OK) != (second == BK_OK) &&
		(first == BK_EVERSION || second == BK_EVERSION),
	    "of two who take it one has it (%s, %s)", bk_status_name(first),
	    bk_status_name(second));
	claim_free(a.claim);
	claim_free(b.claim);
	sim_cluster_free(c);
}

static void
test_forget(void)
{
	struct sim_cluster *c = sim_cluster_new(33, 1);
	struct owner a = {0}, other = {0};

	(void)owner_claim(&a, c, "a");
	claim_change(a.claim, add_one, owner_done, &other);
	claim_change(a.claim, add_one, owner_done, &a);
	claim_cancel(a.claim, &other);
	is_int(owner_wait(&a), BK_OK, "a change after one that is forgotten");
	ok(other.put == 0 && !other.done, "which is not heard of any more");
	claim_change(a.claim, add_one, owner_done, &a);
	owner_rest(&a, 500000);
	claim_free(a.claim);
	owner_rest(&a, MINUTE);
	ok(!a.done, "after the end nothing is told");
	sim_cluster_free(c);
}

static void
test_away(void)
{
	struct sim_cluster *c = sim_cluster_new(34, 1);
	struct owner a = {0};

	(void)owner_claim(&a, c, "a");
	c->meta_down = true;
	claim_change(a.claim, add_one, owner_done, &a);
	owner_rest(&a, 10 * MINUTE);
	ok(!a.done, "a change waits for the store");
	c->meta_down = false;
	is_int(owner_wait(&a), BK_OK, "and is made when it is back");
	c->meta_down = true;
	claim_release(a.claim, owner_done, &a);
	is_int(owner_wait(&a), BK_ESTORE, "a release does not wait for ever");
	sim_cluster_free(c);
}

static void
test_losses(void)
{
	struct sim_cluster *c;
	struct owner a;
	int good = 0, tries;

	for (uint64_t seed = 1; seed <= 50; seed++) {
		c = sim_cluster_new(seed, 1);
		c->lose_answer = c->lose_request = 200;
		memset(&a, 0, sizeof(a));
		for (tries = 0; tries < 10; tries++)
			if (owner_claim(&a, c, "a") == BK_OK)
				break;
		for (int i = 0; i < 10; i++)
			(void)change(&a);
		c->lose_answer = c->lose_request = 0;
		(void)owner_look(&a);
		good += tries == 0 && a.at.nledgers == 10 && a.put == 10 &&
		    a.at.epoch == 1;
		bk_shard_fini(&a.at);
		claim_free(a.claim);
		sim_cluster_free(c);
	}
	is_int(good, 50, "with lost answers each change is made once");
}

int
main(void)
{
	test_owner();
	test_race();
	test_forget();
	test_away();
	test_losses();
	return (tap_done());
}
