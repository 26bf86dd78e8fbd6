/*
 * hub_log_faults.c - tests a shard's log under requests to close its ledgers and
 * under limits and failures. It must report as stored only what a later owner can
 * replay.
 */
#include "hub-relay/persistence/log_impl.h"
#include "t/lib/fixtures/hub_owner.h"

static void
begin(struct owner *o, const char *name)
{
	tap_case("%s", name);
	*o = (struct owner){0};
	if (owner_open(o, sim_cluster_new(1, 3), "a") != BK_OK)
		abort();
}

static void
end(struct owner *o)
{
	uint64_t stored = o->stored;

	owner_drop(o);
	o->take = NULL;
	is_int(owner_open(o, o->c, "b"), BK_OK, "another hub opens the log");
	ok(o->replayed >= stored && o->wrong == 0,
	    "it replays the stored records in order");
	owner_drop(o);
	sim_cluster_free(o->c);
}

static enum bk_update
add_close_key(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	(void)arg;
	if (bk_ledger_meta_set_custom(m, BK_CLOSE_KEY, "1", 1) != 0)
		abort();
	*status = BK_OK;
	return (BK_UPDATE_WRITE);
}

/* Ask for the shard's ith ledger to be closed, as a repair does. */
static void
request_close(struct owner *o, size_t i)
{
	int64_t id = claim_at(o->claim)->ledgers[i].ledger_id;
	struct bk_ledger_meta m;
	int32_t version = -1;

	bk_ledger_meta_init(&m);
	is_int(bk_ledger_update(&sim_process_new(o->c, 3)->tree, id,
		   add_close_key, NULL, &m, &version),
	    BK_OK, "a repair marks ledger %zu", i);
	bk_ledger_meta_fini(&m);
	owner_rest(o, 5 * BK_SECOND);
	if (!sim_cluster_metadata(o->c, id, &m, &version))
		abort();
	is_int(m.state, BK_LEDGER_CLOSED, "the log closes ledger %zu", i);
	bk_ledger_meta_fini(&m);
}

static void
test_close_request(void)
{
	struct owner o;

	begin(&o, "a log closes its current or its next ledger on request");
	log_roll_at(o.log, 10000);
	owner_put(&o, 10);
	ok(owner_settled(&o), "a record is stored");
	request_close(&o, 0);
	for (int i = 0; i < 2; i++) {
		owner_put(&o, i == 0 ? 8000 : 10);
		owner_rest(&o, BK_SECOND);
	}
	if (is_int(claim_at(o.claim)->nledgers, 3, "a next ledger is prepared"))
		request_close(&o, 2);
	owner_put(&o, 10);
	ok(owner_settled(&o), "later records are stored");
	end(&o);
}

static void
test_small_window(void)
{
	struct owner o;

	begin(&o, "a log waits while the window of its ledger is full");
	o.p->client.window_entries = 1;
	for (int i = 0; i < 4; i++)
		owner_put(&o, LOG_ENTRY_SIZE);
	ok(owner_settled(&o), "all records are stored");
	end(&o);
}

static void
has_failed(struct owner *o, enum bk_status status, uint64_t stored)
{
	(void)sim_cluster_run(o->c, &o->failed, 10 * MINUTE);
	is_int(o->failure, status, "the log fails");
	is_int(log_stored(o->log), stored,
	    "the record is not reported as stored");
}

static void
test_oversized(void)
{
	static uint8_t body[BK_PAYLOAD_MAX];
	struct owner o;

	begin(&o, "a log fails if the bookies cannot take one of its entries");
	record_put(&(struct record){.type = REC_MSG,
		       .topic = 1,
		       .id = 1,
		       .body = {body, sizeof(body)}},
	    log_out(o.log));
	(void)log_put(o.log);
	has_failed(&o, BK_ETOOBIG, 0);
	end(&o);
}

static void
test_silent_bookies(void)
{
	struct owner o;

	begin(&o, "a log fails if no bookie responds when it needs a ledger");
	for (int i = 0; i < o.c->nbookies; i++)
		sim_bookie_faults(o.c->bookies[i])->drop_response = 1000;
	owner_put(&o, 10);
	has_failed(&o, BK_ENOTENOUGH, 0);
	end(&o);
}

static void
test_reserve(void)
{
	struct owner o;

	begin(&o,
	    "a log fails if it loses the reserve with a record in flight");
	o.p->client.high_priority = true;
	ok(log_roll(o.log, &o.p->client, owner_done, &o) &&
		owner_wait(&o) == BK_OK,
	    "a ledger is created in the reserve");
	ok(!log_is_writable(o.log), "the log takes no messages");
	owner_put(&o, 10);
	log_end_reserve(o.log);
	has_failed(&o, BK_ENOTENOUGH, 0);
	end(&o);
}

static void
free_log(void *arg, const struct log_entry *entry)
{
	struct owner *o = arg;

	(void)entry;
	log_free(o->log);
	o->log = NULL;
}

static void
test_free(void)
{
	struct owner o;

	begin(&o, "a log reports nothing after its callback has freed it");
	o.take = free_log;
	o.take_arg = &o;
	for (int i = 0; i < 4; i++)
		owner_put(&o, LOG_ENTRY_SIZE);
	owner_rest(&o, 5 * BK_SECOND);
	is_int(o.entries, 1, "one entry is reported");
	end(&o);

	begin(&o,
	    "a freed log no longer waits for its turn to create a ledger");
	cache_load(o.cache)->ncreating = BK_SHARDS;
	owner_put(&o, 10);
	owner_rest(&o, BK_SECOND);
	ok(!TAILQ_EMPTY(&cache_load(o.cache)->uncreated), "the log waits");
	free_log(&o, NULL);
	ok(TAILQ_EMPTY(&cache_load(o.cache)->uncreated), "it leaves the queue");
	cache_load(o.cache)->ncreating = 0;
	end(&o);
}

int
main(void)
{
	test_close_request();
	test_small_window();
	test_oversized();
	test_silent_bookies();
	test_reserve();
	test_free();
	return (tap_done());
}
