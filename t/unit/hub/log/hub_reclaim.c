/*
 * hub_reclaim.c - tests that reclamation frees space and never loses a needed
 * message, with subscribers of very different speeds and owners that crash at
 * any moment.
 *
 * suite: slow
 * limit: 300 s
 */
#include "hub-relay/index/reclaim_impl.h"

#include "hub-relay/persistence/log_impl.h"
#include "t/lib/fixtures/hub_indexed_log.h"
#include "t/lib/stride.h"

/* count_ledgers() checks the ledger ids below this value. */
#define LEDGERS 2000

static struct bk_id_range
wanted(void *arg, uint32_t topic, uint64_t id)
{
	const struct indexed_log *s = arg;
	uint64_t first = topic < TOPICS ? s->begin[topic] : UINT64_MAX;

	return ((struct bk_id_range){id > first ? id : first, UINT64_MAX});
}

/* Mark messages as consumed. Every seventh topic is skipped. Of the remaining
 * topics, those numbered below 20 are consumed completely, and the others up to
 * a random message. */
static void
consume(struct indexed_log *s)
{
	struct sim *sim = s->o.c->sim;

	for (uint32_t t = 0; t < TOPICS; t++) {
		uint64_t last;

		if (t % 7 == 6 || !topics_has(s->topics, t))
			continue;
		last = topics_at(s->topics, t)->last;
		if (s->begin[t] <= last)
			s->begin[t] += sim_random(sim, last + 2 - s->begin[t]);
		if (t < 20)
			s->begin[t] = last + 1;
	}
}

static struct reclaim *
new_reclaim(struct indexed_log *s)
{
	return (sim_checked(reclaim_new(&s->o.p->client, s->o.claim, s->o.log,
	    s->index, wanted, s)));
}

static enum bk_status
run(struct indexed_log *s, struct reclaim *r)
{
	reclaim_run(r, UINT32_MAX, owner_done, &s->o);
	return (owner_wait(&s->o));
}

/* Return the number of ledgers in the metadata store. Set *orphans to the
 * number that the shard's node does not list, and *bytes to their total
 * length. */
static int
count_ledgers(struct indexed_log *s, int *orphans, int64_t *bytes)
{
	const struct bk_shard *node = claim_at(s->o.claim);
	struct bk_ledger_meta m;
	int32_t version;
	int n = 0;
	size_t i;

	*orphans = 0;
	*bytes = 0;
	for (int64_t id = 0; id < LEDGERS; id++) {
		if (!sim_cluster_metadata(s->o.c, id, &m, &version))
			continue;
		n++;
		*bytes += m.length;
		for (i = 0; i < node->nledgers; i++)
			if (node->ledgers[i].ledger_id == id)
				break;
		*orphans += i == node->nledgers;
		bk_ledger_meta_fini(&m);
	}
	return (n);
}

static void
test_space(void)
{
	struct sim_cluster *c = sim_cluster_new(21, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct reclaim *r;
	int before, after, orphans, copies = 0;
	int64_t full, left;

	tap_case("reclamation deletes and copies ledgers, and keeps live "
		 "messages");
	s->roll = 300000;
	is_int(indexed_log_open(s, c, "a"), BK_OK, "the shard opens");
	r = new_reclaim(s);
	publish_some(s, 3000);
	is_int(run(s, r), BK_OK, "a pass without a snapshot succeeds");
	before = count_ledgers(s, &orphans, &full);
	ok(before > 15 && orphans == 0,
	    "all %d ledgers stay without a snapshot", before);
	consume(s);
	is_int(indexed_log_snapshot(s), BK_OK, "a snapshot is written");
	for (int i = 0; i < 5; i++)
		is_int(run(s, r), BK_OK, "the pass succeeds");
	after = count_ledgers(s, &orphans, &left);
	ok(after < before / 2 && left < full / 2 && orphans == 0,
	    "only %d ledgers remain, with %d of %d kB", after,
	    (int)(left / 1000), (int)(full / 1000));
	for (size_t i = 0; i < claim_at(s->o.claim)->nledgers; i++)
		copies += claim_at(s->o.claim)->ledgers[i].copy;
	ok(copies > 0, "some remaining ledgers are copies");
	ok(indexed_log_check(s), "all live messages are readable");
	reclaim_free(r);
	indexed_log_drop(s);

	is_int(indexed_log_open(s, c, "b"), BK_OK,
	    "a new owner opens the shard");
	ok(indexed_log_check(s), "the new owner reads all live messages");
	r = new_reclaim(s);
	for (uint32_t t = 0; t < TOPICS; t++)
		if (topics_has(s->topics, t))
			s->begin[t] = topics_at(s->topics, t)->last + 1;
	publish_some(s, 1000);
	is_int(indexed_log_snapshot(s), BK_OK, "a newer snapshot is written");
	for (int i = 0; i < 5; i++)
		is_int(run(s, r), BK_OK, "the pass succeeds");
	after = count_ledgers(s, &orphans, &left);
	ok(after < 10 && orphans == 0,
	    "the consumed ledgers are deleted (%d remain)", after);
	ok(indexed_log_check(s), "the newer messages are readable");
	reclaim_free(r);
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

/* Make the metadata store refuse every deletion. */
static struct mem_plan
no_removal(void *arg, const struct mem_call *call)
{
	int *refused = arg;
	struct mem_plan p = {.fate = MEM_DO};

	if (strcmp(call->op, "remove") == 0) {
		p.refuse = BK_EACCESS;
		(*refused)++;
	}
	return (p);
}

static void
test_failed_deletion(void)
{
	struct sim_cluster *c = sim_cluster_new(22, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct reclaim *r;
	int orphans, refused = 0;
	int64_t bytes;

	tap_case("the next pass deletes ledgers whose deletion failed");
	s->roll = 300000;
	is_int(indexed_log_open(s, c, "a"), BK_OK, "the shard opens");
	r = new_reclaim(s);
	publish_some(s, 1000);
	consume(s);
	(void)indexed_log_snapshot(s);
	mem_store_plan(c->store, no_removal, &refused);
	is_int(run(s, r), BK_EACCESS, "the pass reports the failed deletion");
	(void)count_ledgers(s, &orphans, &bytes);
	ok(refused > 0 && orphans > 0, "the ledgers remain as orphans (%d)",
	    orphans);
	mem_store_plan(c->store, NULL, NULL);
	is_int(run(s, r), BK_OK, "the next pass succeeds");
	(void)count_ledgers(s, &orphans, &bytes);
	is_int(orphans, 0, "the next pass deletes the orphans");
	ok(indexed_log_check(s), "all live messages are readable");
	reclaim_free(r);
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

/* The state of a fault that drops the response to the n-th update of the
 * shard's metadata node. */
struct loss {
	int n;
	bool is_lost;
};

static struct mem_plan
lose_one(void *arg, const struct mem_call *call)
{
	struct loss *loss = arg;
	struct mem_plan p = {.fate = MEM_DO};

	if (strcmp(call->op, "set") == 0 &&
	    strstr(call->path, "/shards/") != NULL && --loss->n == 0) {
		p.fate = MEM_LOSE_RESPONSE;
		loss->is_lost = true;
	}
	return (p);
}

/* Run a reclamation pass, and drop the response to its n-th update of the
 * shard's metadata node. Then let another hub take the shard. Return how many
 * ledgers in the node are copies made by reclamation. Add to *missing the
 * number of ledgers that the node lists but that no longer exist. */
static int
taken_after(int n, int *missing)
{
	struct sim_cluster *c = sim_cluster_new(23, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct owner other = {0};
	struct loss loss = {.n = n};
	struct reclaim *r;
	struct bk_ledger_meta m;
	int32_t version;
	int copies = 0;

	s->roll = 300000;
	(void)indexed_log_open(s, c, "a");
	r = new_reclaim(s);
	publish_some(s, 3000);
	consume(s);
	(void)indexed_log_snapshot(s);
	mem_store_plan(c->store, lose_one, &loss);
	reclaim_run(r, UINT32_MAX, owner_done, &s->o);
	(void)sim_cluster_run(c, &loss.is_lost, MINUTE);
	owner_rest(&s->o, 10 * BK_MS);
	is_int(owner_claim(&other, c, "b"), BK_OK,
	    "another hub takes the shard after change %d", n);
	owner_rest(&s->o, MINUTE);
	for (size_t i = 0; i < claim_at(other.claim)->nledgers; i++) {
		copies += claim_at(other.claim)->ledgers[i].copy;
		if (sim_cluster_metadata(c,
			claim_at(other.claim)->ledgers[i].ledger_id, &m,
			&version))
			bk_ledger_meta_fini(&m);
		else
			++*missing;
	}
	reclaim_free(r);
	indexed_log_drop(s);
	claim_free(other.claim);
	sim_cluster_free(c);
	free(s);
	return (copies);
}

static void
test_takeover(void)
{
	int missing = 0, copies = 0;

	tap_case("a takeover during a pass leaves no deleted ledger in the "
		 "node");
	for (int n = 1; n <= 2; n++)
		copies += taken_after(n, &missing);
	ok(copies > 0, "the node lists a copy ledger");
	is_int(missing, 0, "no ledger that the node lists is deleted");
}

/* Run a series of shard owners that each crash during a reclamation pass.
 * Return true if no message is lost. */
static bool
run_crashes(uint64_t seed)
{
	struct sim_cluster *c = sim_cluster_new(seed, 4);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct reclaim *r;
	bool good = true, never = false;
	char id[16];

	c->lose_response = c->lose_request = 20;
	s->roll = 200000;
	for (int life = 1; life < 7 && good; life++) {
		(void)snprintf(id, sizeof(id), "%d", life);
		while (indexed_log_open(s, c, id) != BK_OK) {
			indexed_log_drop(s);
			owner_rest(&s->o, BK_SECOND);
		}
		good = indexed_log_check(s);
		r = new_reclaim(s);
		publish_some(s, 500);
		consume(s);
		(void)indexed_log_snapshot(s);
		reclaim_run(r, UINT32_MAX, owner_done, &s->o);
		(void)sim_cluster_run(c,
		    sim_chance(c->sim, 200) ? &s->o.done : &never,
		    sim_between(c->sim, 0, 300 * BK_MS));
		if (s->o.done && s->o.status != BK_OK) {
			printf("# %s\n", bk_status_name(s->o.status));
			good = false;
		}
		s->o.done = false;
		if (sim_chance(c->sim, 300))
			good = good && indexed_log_check(s);
		reclaim_free(r);
		indexed_log_drop(s);
		s->o.done = false;
	}
	if (!good)
		printf("# seed %" PRIu64 " %s\n", seed, c->fault);
	sim_cluster_free(c);
	free(s);
	return (good);
}

static void
test_random_crashes(void)
{
	unsigned seeds = 40 / test_stride();
	int right = 0;

	tap_case("crashes during reclamation lose no message");
	for (uint64_t seed = 1; seed <= seeds; seed++)
		right += run_crashes(seed);
	is_int(right, seeds, "every seed keeps all live messages");
}

static void
break_bookies(struct sim_cluster *c, unsigned per_mille)
{
	for (int i = 0; i < c->nbookies; i++)
		sim_bookie_faults(c->bookies[i])->broken = per_mille;
}

static void
test_unreadable_index(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct reclaim *r;
	size_t ledgers;

	tap_case("nothing is reclaimed while the index cannot be read");
	s->roll = 200000;
	(void)indexed_log_open(s, c, "1");
	publish_some(s, 4000);
	(void)indexed_log_snapshot(s);
	indexed_log_drop(s);
	is_int(indexed_log_open(s, c, "2"), BK_OK, "a new owner has no cache");
	consume(s);
	ledgers = claim_at(s->o.claim)->nledgers;
	r = new_reclaim(s);
	break_bookies(c, 1000);
	ok(run(s, r) != BK_OK, "the pass fails");
	is_int(claim_at(s->o.claim)->nledgers, ledgers, "all ledgers are kept");
	break_bookies(c, 0);
	ok(indexed_log_check(s), "all needed messages can be read");
	reclaim_free(r);
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

/* Return a log with `n` messages, a snapshot and partly consumed topics. */
static struct indexed_log *
begin_consumed(const char *name, int n)
{
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));

	tap_case("%s", name);
	s->roll = 200000;
	(void)indexed_log_open(s, sim_cluster_new(1, 3), "a");
	publish_some(s, n);
	(void)indexed_log_snapshot(s);
	consume(s);
	return (s);
}

static void
end_checked(struct indexed_log *s, struct reclaim *r)
{
	struct sim_cluster *c = s->o.c;

	ok(indexed_log_check(s), "all needed messages can be read");
	reclaim_free(r);
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

static void
test_resumed_search(void)
{
	struct indexed_log *s = begin_consumed(
	    "a search that resumes in the middle keeps the earlier ledgers",
	    2000);
	int64_t oldest = claim_at(s->o.claim)->ledgers[0].ledger_id;
	struct reclaim *r = new_reclaim(s);

	r->from = index_first(s->index) + 2;
	is_int(run(s, r), BK_OK, "the pass succeeds");
	is_int(claim_at(s->o.claim)->ledgers[0].ledger_id, oldest,
	    "the oldest ledger is untouched");
	end_checked(s, r);
}

static void
test_foreign_entry(void)
{
	struct indexed_log *s = begin_consumed(
	    "nothing is reclaimed if an entry lacks its index record", 1000);
	size_t ledgers = claim_at(s->o.claim)->nledgers;
	struct reclaim *r = new_reclaim(s);
	struct bk_shard_position pos =
	    index_segment(s->index, index_first(s->index)).pos;
	struct cached_entry *k =
	    cache_find(s->o.cache, s->o.log->cache_key, pos);
	size_t len = k->entry.payload.len;

	cached_unpack(k);
	k->entry.payload.len = ENTRY_HEAD;
	is_int(run(s, r), BK_EBADMETA, "the pass fails");
	is_int(claim_at(s->o.claim)->nledgers, ledgers, "all ledgers are kept");
	k->entry.payload.len = len;
	end_checked(s, r);
}

/* Consume every message before `ledger`, except those of the topic `slow`. */
static void
consume_before(struct indexed_log *s, uint32_t ledger, uint32_t slow)
{
	for (uint32_t t = 0; t < TOPICS; t++)
		for (s->begin[t] = 1; t != slow && topics_has(s->topics, t) &&
		     s->begin[t] <= topics_at(s->topics, t)->last &&
		     s->positions[t][s->begin[t]].ledger < ledger;)
			s->begin[t]++;
}

/* The index record of a segment is in its last ledger. While that ledger stays, the
 * record lists the deleted messages of the earlier ones. */
static void
test_rewind(const char *name, uint32_t slow)
{
	enum { MOVED = 20 };
	struct indexed_log *s = begin_consumed(name, 1000);
	struct reclaim *r = new_reclaim(s);
	uint64_t kept;

	consume_before(s, 3, slow);
	is_int(run(s, r), BK_OK, "an ordinary pass succeeds");
	kept = s->begin[MOVED];
	consume_before(s, UINT32_MAX, MOVED);
	for (int i = 0; i < 3; i++)
		is_int(run(s, r), BK_OK, "a pass after the move succeeds");
	s->begin[MOVED] = kept;
	end_checked(s, r);
}

static void
test_damaged_record(void)
{
	struct indexed_log *s = begin_consumed(
	    "a copy keeps the message next to a damaged index record", 0);
	struct reclaim *r = new_reclaim(s);

	record_put(&(struct record){.type = REC_INDEX,
		       .body = bk_text_bytes("?")},
	    log_out(s->o.log));
	publish(s, 6, 10);
	publish_some(s, 1000);
	is_int(s->wrong--, 1, "the index refuses the record");
	(void)indexed_log_snapshot(s);
	consume(s);
	is_int(run(s, r), BK_OK, "the pass succeeds");
	ok(claim_at(s->o.claim)->ledgers[0].copy, "the entry is copied");
	end_checked(s, r);
}

struct read_back {
	struct owner *o;
	struct bk_buf payload;
};

static void
on_read_back(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct read_back *back = arg;

	if (status == BK_OK &&
	    bk_buf_put(&back->payload, entry->payload.data,
		entry->payload.len) != 0)
		status = BK_ENOMEM;
	owner_done(back->o, status);
}

static struct bk_buf
read_back(struct indexed_log *s, struct bk_shard_position pos)
{
	struct read_back back = {.o = &s->o};

	(void)sim_checked(log_read(s->o.log, pos, on_read_back, &back));
	is_int(owner_wait(&s->o), BK_OK, "the entry is read");
	return (back.payload);
}

static void
test_undecodable_entry(void)
{
	struct indexed_log *s =
	    begin_consumed("a copy keeps a needed entry that cannot be decoded",
		0);
	struct sim_cluster *c = s->o.c;
	struct reclaim *r = new_reclaim(s);
	struct bk_shard_position pos;
	struct bk_buf before, after;
	struct cached_entry *k;

	publish(s, 6, 10);
	publish_some(s, 1000);
	(void)indexed_log_snapshot(s);
	consume(s);
	pos = s->positions[6][1];
	k = sim_checked(cache_find(s->o.cache, s->o.log->cache_key, pos));
	/* The second byte of an entry is reserved, and must be 0. */
	k->data[k->entry.payload.data - k->data + 1] = 1;
	before = read_back(s, pos);
	is_int(run(s, r), BK_OK, "the pass succeeds");
	ok(claim_at(s->o.claim)->ledgers[0].copy, "the ledger is copied");
	reclaim_free(r);
	indexed_log_drop(s);
	is_int(indexed_log_open(s, c, "b"), BK_OK, "a new owner has no cache");
	after = read_back(s, pos);
	ok(bk_bytes_equal(bk_buf_content(&before), bk_buf_content(&after)),
	    "the entry is unchanged");
	bk_buf_fini(&before);
	bk_buf_fini(&after);
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

int
main(void)
{
	test_space();
	test_failed_deletion();
	test_takeover();
	test_unreadable_index();
	test_resumed_search();
	test_foreign_entry();
	test_rewind("a subscriber may be moved back into deleted ledgers",
	    TOPICS);
	test_rewind("a subscriber may be moved back into the gaps of a copy",
	    10);
	test_damaged_record();
	test_undecodable_entry();
	test_random_crashes();
	return (tap_done());
}
