/* slow.c - the jobs of a run on slow links. */
#include "t/sim/cluster/slow.h"

#include "base/log/log.h"
#include "bk-ledger/repair/copy/ledger_repair.h"
#include "client/core/slow_bookie.h"
#include "wire/bookie/batch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define LEDGERS_MAX 100
#define ENTRIES_MAX 1500
#define BURSTS 10 /* Slow input appears in this many parts. */
/* The headers of an entry's request and response. */
#define ENTRY_OVERHEAD 128
/* The largest entry that our bookies send in response to a follower's poll. */
#define POLLED_ENTRY_MAX 2048
/* A writer's first budget. A batch is rarely smaller than a quarter of it. */
#define FIRST_BUDGET ((int64_t)128 * 1024)
/* A reader may lose this time to a slow bookie, however much it reads. */
#define LEAVING_TIME (8 * BK_SECOND)
/* Without batches, a recovery reads this many entries in each round trip. */
#define RECOVERY_WINDOW 64
#define FIRST_ROUND_TRIPS 2 /* To connect, and to send the first read. */
/* The disk reads for an entry, if the bookie has a single index file. */
#define READS_PER_ENTRY 3

struct run {
	struct slow_world world;
	struct sim_cluster *c;
	struct sim_oracle oracle;
	struct bk_ledger_params params;
	struct sim_writer writers[LEDGERS_MAX];
	struct sim_reader readers[LEDGERS_MAX];
	struct sim_recovery recoveries[LEDGERS_MAX];
	int64_t entries[LEDGERS_MAX]; /* How many entries each ledger has. */
	bool is_apache;     /* The bookies lack the protocol extensions. */
	int64_t input_time; /* How long the writers' input takes to appear. */
	struct slow_job repair;
	bool is_repaired;
	enum bk_status repair_status;
};

static bool
is_sound(const struct run *r)
{
	return (r->c->fault[0] == '\0');
}

static bool
is_victim(const struct run *r, const char *bookie)
{
	return (sim_cluster_find(r->c, bookie) == r->world.victim);
}

static void
check_log_line(void *arg, enum bk_severity severity, const char *line)
{
	const struct run *r = arg;

	sim_trace(r->c, "%s", line);
	if (severity <= BK_LOG_WARNING && !r->world.may_warn)
		sim_fail(r->c, "alarm: %s", line);
}

/* Return the bytes that one copy of all ledgers needs on the network. */
static int64_t
volume(const struct run *r)
{
	int64_t bytes = 0;

	for (int i = 0; i < r->world.ledgers; i++)
		bytes += r->entries[i] * ENTRY_OVERHEAD +
		    sim_payload_sum(r->writers[i].key, r->entries[i] - 1,
			r->writers[i].size_max);
	return (bytes);
}

/* Return the most bytes that n entries of each ledger can have. */
static int64_t
some_entries(const struct run *r, int64_t n)
{
	return (MIN(volume(r),
	    n * r->world.ledgers * (r->world.largest + ENTRY_OVERHEAD)));
}

/* Return the size of the entries that a recovery has dropped, and that may share a batch
 * with a ledger's last entry. A bookie sends that batch whole. */
static int64_t
dropped_in_last_batches(const struct run *r)
{
	int64_t bytes = 0;

	for (int i = 0; i < r->world.ledgers; i++) {
		const struct sim_writer *w = &r->writers[i];
		int64_t dropped =
		    sim_payload_sum(w->key, w->entries - 1, w->size_max) -
		    sim_payload_sum(w->key, r->entries[i] - 1, w->size_max);

		if (r->entries[i] > 0)
			bytes += MIN(dropped, (int64_t)BK_BATCH_PAYLOAD_MAX);
	}
	return (bytes);
}

/* Return whether a read can last long enough for the reader to try other replicas. On a long
 * link, the socket buffers and the first round trips limit it too. */
static bool
is_slow_read(const struct run *r)
{
	const struct slow_world *w = &r->world;
	int64_t trips = FIRST_ROUND_TRIPS + volume(r) / (int64_t)w->buffer;

	return (volume(r) * BK_SECOND / w->rate + trips * 2 * w->latency >
	    BK_SPECULATE_AFTER);
}

/* After a slow response, the reader tries each other replica for a second. */
static int64_t
trial_volume(const struct run *r)
{
	return ((r->params.write_quorum - 1) * r->world.rate);
}

/* Return what reading costs beyond the entries themselves. */
static int64_t
read_overhead(const struct run *r)
{
	int e = r->params.ensemble_size, w = r->params.write_quorum;
	int64_t trials = is_slow_read(r) ? trial_volume(r) : 0;

	/* The reader asks every bookie once whether it has batches. */
	if (r->is_apache)
		return (trials + some_entries(r, 1) * (e - 1));
	if (e == w)
		return (trials);
	/* The batches of a striped ledger overlap, and a recovery can end it inside them. */
	return (trials + volume(r) * (roundup(e, w) - e) / e +
	    dropped_in_last_batches(r));
}

/* An entry proves the LAC. At first, every bookie sends one. For each advance, so does
 * the response to one READ_LAC. The response to each bookie's poll has the entry too, if
 * the entry is small or the bookie lacks the extensions. */
static int64_t
follow_overhead(const struct run *r)
{
	int64_t advances =
	    BURSTS + 4 * volume(r) / r->world.ledgers / FIRST_BUDGET;
	int e = r->params.ensemble_size;
	int64_t proofs = some_entries(r, advances), polled = proofs;

	if (!r->is_apache)
		polled =
		    MIN(polled, advances * r->world.ledgers * POLLED_ENTRY_MAX);
	return ((some_entries(r, 1) + polled) * e + proofs);
}

/* The batches that precede a bookie's first refusal are sent to it again. */
static int64_t
write_overhead(const struct run *r)
{
	const struct slow_world *w = &r->world;

	return (r->is_apache ?
		MIN(volume(r), (2 * FIRST_BUDGET + w->largest) * w->ledgers) :
		0);
}

/* Setup. */

static void
choose_quorum(struct run *r)
{
	struct sim *sim = r->c->sim;
	struct bk_ledger_params *p = &r->params;

	*p = (struct bk_ledger_params){.ledger_id = -1,
	    .ensemble_size = 3,
	    .write_quorum = 3,
	    .ack_quorum = 2,
	    .allow_degraded = true,
	    .digest = BK_DIGEST_CRC32C};
	if (r->world.fault != SLOW_HEALTHY || sim_chance(sim, 600))
		return;
	p->ensemble_size = (int)sim_between(sim, 1, r->c->nbookies);
	p->write_quorum = (int)sim_between(sim, 1, MIN(p->ensemble_size, 3));
	p->ack_quorum = (int)sim_between(sim, 1, p->write_quorum);
}

/* Processor time grows with the volume, so few runs have a large one. */
static void
choose_ledgers(struct run *r, uint64_t seed)
{
	struct sim *sim = r->c->sim;
	struct slow_world *w = &r->world;
	int64_t bytes = sim_chance(sim, 80) ?
	    sim_magnitude(sim, 2 << 20, 16 << 20) :
	    sim_magnitude(sim, 128 << 10, 2 << 20);
	int64_t entries;

	w->ledgers =
	    sim_chance(sim, 600) ? 1 : (int)sim_magnitude(sim, 2, LEDGERS_MAX);
	entries = sim_magnitude(sim, 1, ENTRIES_MAX / w->ledgers);
	w->largest = MIN(2 * bytes / w->ledgers / entries, SIM_ENTRY_MAX);
	if (sim_chance(sim, 250))
		r->input_time = sim_magnitude(sim, BK_SECOND, 30 * BK_SECOND);
	for (int i = 0; i < w->ledgers; i++) {
		r->entries[i] = entries;
		/* Such a key makes the payloads incompressible. */
		r->writers[i] = (struct sim_writer){.params = r->params,
		    .key = (seed * LEDGERS_MAX + (uint64_t)i) << 32,
		    .size_max = (size_t)w->largest,
		    .entries = entries,
		    .pace = r->input_time / BURSTS,
		    .burst = (int)entries / BURSTS + 1,
		    .catches_up = true,
		    .close = true};
	}
	sim_trace(r->c,
	    "%d bookies, quorum %d/%d/%d, %d ledgers of %" PRId64
	    " entries of up to %" PRId64 " bytes",
	    r->c->nbookies, r->params.ensemble_size, r->params.write_quorum,
	    r->params.ack_quorum, w->ledgers, entries, w->largest);
}

static void
setup(struct run *r, uint64_t seed, bool verbose)
{
	r->c = r->world.c = sim_cluster_new(seed, 3 + (int)(seed % 3));
	r->c->verbose = verbose;
	/* Ignore what the bookies log while they start. */
	r->world.may_warn = true;
	bk_log_to(check_log_line, r);
	sim_cluster_advance(r->c, BK_SECOND);
	r->world.may_warn = false;
	sim_oracle_init(&r->oracle, r->c);
	slow_world_init(&r->world);
	r->is_apache = sim_chance(r->c->sim, 150);
	if (r->is_apache) {
		sim_trace(r->c, "the bookies lack the protocol extensions");
		for (int b = 0; b < r->c->nbookies; b++)
			sim_bookie_faults(r->c->bookies[b])->no_extensions =
			    true;
	}
	choose_quorum(r);
	choose_ledgers(r, seed);
}

/* Reading and following. */

static void
start_reader(struct run *r, struct slow_job *j, int i, bool follow)
{
	r->readers[i] = (struct sim_reader){.process = j->process,
	    .writer = &r->writers[i],
	    .ledger_id = r->writers[i].ledger_id,
	    .follow = follow};
	sim_reader_start(&r->readers[i]);
}

static void
finish_reader(struct run *r, struct slow_job *j, int i)
{
	struct sim_reader *a = &r->readers[i];

	slow_job_wait(j, &a->ended, &a->status);
	if (a->next != r->entries[i])
		sim_fail(r->c,
		    "durability: %s yields %" PRId64 " of %" PRId64 " entries",
		    j->name, a->next, r->entries[i]);
	sim_reader_stop(a);
}

static void
start_readers(struct run *r, struct slow_job *j, bool follow)
{
	slow_job_start(j, &r->world, follow ? "following" : "reading",
	    volume(r));
	j->overhead = read_overhead(r) + (follow ? follow_overhead(r) : 0);
	for (int i = 0; i < r->world.ledgers; i++)
		start_reader(r, j, i, follow);
}

static void
finish_readers(struct run *r, struct slow_job *j)
{
	for (int i = 0; i < r->world.ledgers; i++)
		finish_reader(r, j, i);
	/* A lagging bookie can make a response slow although the link does not. */
	if (r->world.is_faulty && r->world.fault == SLOW_LAGGING &&
	    !is_slow_read(r))
		j->overhead += MIN(trial_volume(r), volume(r));
	slow_job_finish(j);
}

/* Read the ledgers in turn, as bk-read reads a named log. */
static void
read_in_turn(struct run *r, struct slow_job *j)
{
	j->overhead += read_overhead(r);
	for (int i = 0; i < r->world.ledgers && is_sound(r); i++) {
		start_reader(r, j, i, false);
		finish_reader(r, j, i);
	}
	slow_job_finish(j);
}

/* A killed writer may have left the only copy of an entry on the victim. */
static bool
can_read_without_victim(const struct run *r)
{
	for (int i = 0; i < r->world.ledgers; i++) {
		for (int64_t e = 0; e < r->entries[i]; e++) {
			bool has_copy = false;

			for (int b = 0; b < r->c->nbookies; b++)
				has_copy |= b != r->world.victim &&
				    sim_bookie_acked(r->c->bookies[b],
					r->writers[i].ledger_id, e);
			if (!has_copy)
				return (false);
		}
	}
	return (true);
}

/* The slow bookie alone would need at least 20 s. */
static void
read_past_slow_bookie(struct run *r)
{
	struct slow_world *w = &r->world;
	int64_t seconds = sim_chance(r->c->sim, 700) ?
	    sim_between(r->c->sim, 20, 60) :
	    sim_magnitude(r->c->sim, 60, 1000);
	struct slow_job j;

	slow_world_speed_up(w);
	slow_world_limit_victim(w, MAX(volume(r) / seconds, 100));
	slow_job_start(&j, w, "reading in turn", volume(r));
	j.time_limit = LEAVING_TIME;
	/* For each ledger, every bookie has half a second to offer timestamps. */
	if (r->is_apache)
		j.time_limit += w->ledgers * BK_SECOND / 2;
	read_in_turn(r, &j);
}

/* A lookup reads one batch, and a page of each index file twice. The simulated disk has
 * no page cache, so shorten its delay if these reads could exceed the timeout. Return
 * the resulting delay. */
static int64_t
limit_lookup_time(struct sim_bookie *b)
{
	struct sim_bookie_faults *faults = sim_bookie_faults(b);
	int64_t reads = 1 + 2 * (int64_t)sim_bookie_index_files(b);

	faults->read_max = MIN(faults->read_max, BK_REQUEST_TIMEOUT / reads);
	return (faults->read_max);
}

/* Return the time to allow for each entry. A disk read takes half of `delay` on average,
 * so the two reads of an index file count as one. */
static int64_t
entry_time(struct sim_bookie *b, int64_t delay)
{
	int64_t reads = 1 + (int64_t)sim_bookie_index_files(b);

	return (MAX(reads, READS_PER_ENTRY) * delay);
}

/* One batch takes less than the timeout, but a full response would exceed it. */
static void
read_from_slow_disks(struct run *r)
{
	struct slow_world *w = &r->world;
	int64_t delay = sim_between(r->c->sim, 200 * BK_MS, BK_SECOND);
	int64_t per_entry = 0;
	struct slow_job j;

	sim_trace(r->c, "a disk read takes up to %" PRId64 " ms",
	    delay / BK_MS);
	slow_world_speed_up(w);
	/* With this fault, a bookie flushes its entries when it starts. */
	w->fault = SLOW_DISKS;
	w->is_faulty = w->may_warn = true;
	for (int b = 0; b < r->c->nbookies; b++) {
		sim_bookie_faults(r->c->bookies[b])->read_max = delay;
		sim_cluster_kill(r->c, b, false, false);
		sim_cluster_start(r->c, b);
	}
	sim_cluster_advance(r->c, 10 * BK_SECOND);
	for (int b = 0; b < r->c->nbookies; b++) {
		struct sim_bookie *bookie = r->c->bookies[b];
		int64_t time = entry_time(bookie, limit_lookup_time(bookie));

		per_entry = MAX(per_entry, time);
	}
	slow_job_start(&j, w, "reading in turn", volume(r));
	for (int i = 0; i < w->ledgers; i++)
		j.idle += (r->entries[i] + 2) * per_entry;
	read_in_turn(r, &j);
	for (int b = 0; b < r->c->nbookies; b++)
		sim_bookie_faults(r->c->bookies[b])->read_max = 0;
}

/* Writing and recovering. */

static void
start_writers(struct run *r, struct slow_job *j)
{
	slow_job_start(j, &r->world, "writing",
	    volume(r) * r->params.write_quorum);
	j->idle = r->input_time;
	j->overhead =
	    MIN(j->bytes, write_overhead(r) * r->params.ensemble_size);
	for (int i = 0; i < r->world.ledgers; i++) {
		r->writers[i].process = j->process;
		if (i < SIM_WRITERS_MAX)
			sim_oracle_start(&r->oracle, &r->writers[i]);
		else
			sim_writer_start(&r->writers[i]);
	}
	for (int i = 0; i < r->world.ledgers; i++)
		slow_job_wait(j, &r->writers[i].created,
		    &r->writers[i].create_status);
}

static void
check_replacements(const struct run *r, const struct sim_writer *w)
{
	unsigned faulty = r->world.is_faulty ? 1U << r->world.victim : 0;

	if ((w->abandoned & ~faulty) != 0)
		sim_fail(r->c, "alarm: a writer gives up on a healthy bookie");
	if (w->replaced > 1)
		sim_fail(r->c, "cost: a writer replaces %u bookies",
		    w->replaced);
}

/* Check that a writer has waited for all copies before it ended. */
static void
check_copies(const struct run *r, const struct sim_writer *w)
{
	int64_t missing = w->entries * r->params.write_quorum;

	for (int b = 0; b < r->c->nbookies; b++)
		for (int64_t e = 0; e < w->entries; e++)
			missing -=
			    sim_bookie_acked(r->c->bookies[b], w->ledger_id, e);
	if (missing > 0)
		sim_fail(r->c,
		    "progress: writing (healthy) omits %" PRId64 " copies",
		    missing);
}

static void
finish_writers(struct run *r, struct slow_job *j, bool kill)
{
	if (kill)
		(void)sim_cluster_run(r->c, &r->writers[0].ended,
		    slow_job_midway(j));
	for (int i = 0; i < r->world.ledgers; i++) {
		struct sim_writer *w = &r->writers[i];

		slow_job_wait(j, kill ? &kill : &w->ended, &w->failure);
		slow_job_wait(j, kill ? &kill : &w->ended, &w->close_status);
		check_replacements(r, w);
		sim_writer_stop(w);
	}
	for (int i = 0; i < r->world.ledgers && !kill && !r->world.is_faulty;
	     i++)
		check_copies(r, &r->writers[i]);
	slow_job_finish(j);
}

/* At worst, a recovery reads every entry and writes all its copies. Fencing also
 * returns each bookie's last entry. */
static void
recover_all(struct run *r)
{
	struct slow_world *w = &r->world;
	struct slow_job j;

	slow_job_start(&j, w, "recovery",
	    volume(r) * (1 + r->params.write_quorum) +
		w->largest * w->ledgers * r->params.ensemble_size);
	if (r->is_apache)
		j.idle = r->entries[0] / RECOVERY_WINDOW * 2 * w->latency;
	for (int i = 0; i < w->ledgers; i++) {
		r->recoveries[i].process = j.process;
		r->recoveries[i].ledger_id = r->writers[i].ledger_id;
		sim_recovery_start(&r->recoveries[i]);
	}
	for (int i = 0; i < w->ledgers; i++) {
		struct sim_recovery *a = &r->recoveries[i];

		slow_job_wait(&j, &a->ended, &a->status);
		r->entries[i] = a->last_entry + 1;
		if (a->last_entry < r->writers[i].acked)
			sim_fail(r->c,
			    "durability: recovery drops an acknowledged entry");
		sim_recovery_stop(a);
	}
	slow_job_finish(&j);
}

static void
write_all(struct run *r)
{
	struct slow_job writing, following;
	bool kill = sim_chance(r->c->sim, 400), follow;

	start_writers(r, &writing);
	follow = is_sound(r) && sim_chance(r->c->sim, 400);
	if (follow)
		start_readers(r, &following, true);
	finish_writers(r, &writing, kill);
	if (kill && is_sound(r))
		recover_all(r);
	if (follow) {
		following.idle = sim_now(r->c->sim) - following.start;
		finish_readers(r, &following);
	}
}

/* Repairing. */

static void
check_repaired(void *arg, int64_t first, int64_t last, const char *from,
    const char *to)
{
	const struct run *r = arg;

	sim_trace(r->c, "repair: entries %" PRId64 " to %" PRId64 ": %s -> %s",
	    first, last, from, to);
	if (strcmp(from, to) != 0 && !is_victim(r, from))
		sim_fail(r->c, "cost: repair replaces the healthy bookie %s",
		    from);
}

static void
repair_ledgers(void *arg)
{
	static const struct ledger_repair_events events = {
	    .fragment_repaired = check_repaired};
	struct run *r = arg;
	bool postpones;
	const struct ledger_repair_options options =
	    {.check = {.delays = sim_checked(
			   delays_new(&r->repair.process->client, NULL))},
		.postpones = &postpones,
		.grace = LEDGER_REPAIR_GRACE,
		.who = "simulator"};
	struct ledger_repair_result result;

	for (int i = 0; i < r->world.ledgers && r->repair_status == BK_OK;
	     i++) {
		postpones = true;
		do {
			r->repair_status =
			    ledger_repair_run(&r->repair.process->client,
				r->writers[i].ledger_id, &options, &events, r,
				&result);
			postpones = false;
			/* A bookie may look slow only if the rate drops during its
			 * response. Otherwise a postponed repair is a failure. */
		} while (result.is_postponed && r->world.drops);
	}
	delays_free(options.check.delays);
	r->is_repaired = true;
}

/* Return the bytes that must be read and written to restore all copies. */
static int64_t
repair_volume(const struct run *r, const struct sim_writer *w, int64_t entries)
{
	int64_t bytes = 0, sum = 0;

	for (int64_t e = 0; e < entries; e++) {
		int64_t size = sim_payload_sum(w->key, e, w->size_max) - sum;
		int missing = r->params.write_quorum;

		for (int b = 0; b < r->c->nbookies; b++)
			missing -= b != r->world.victim &&
			    sim_bookie_acked(r->c->bookies[b], w->ledger_id, e);
		bytes += (size + ENTRY_OVERHEAD) * (1 + MAX(missing, 1));
		sum += size;
	}
	return (bytes);
}

/* Return the stored bytes beyond the end that a recovery chose. Bookies send whole
 * batches, so a read of the last entry can return them. */
static int64_t
dropped_volume(const struct run *r, const struct sim_writer *w, int64_t entries)
{
	int64_t bytes = 0;

	for (int64_t e = entries; e < w->entries && entries > 0; e++)
		for (int b = 0; b < r->c->nbookies; b++)
			if (b != r->world.victim &&
			    sim_bookie_acked(r->c->bookies[b], w->ledger_id, e))
				bytes +=
				    sim_payload_sum(w->key, e, w->size_max) -
				    sim_payload_sum(w->key, e - 1, w->size_max);
	return (bytes);
}

/* Lose a bookie, and restore its copies. */
static void
repair_all(struct run *r)
{
	struct slow_world *w = &r->world;
	struct bk_fiber *fiber = NULL;
	int64_t bytes = 0, fragments = w->may_warn ? 2 : 1;

	sim_trace(r->c, "b%d is lost permanently", w->victim);
	w->may_warn = r->oracle.repairs = true;
	sim_cluster_kill(r->c, w->victim, true, false);
	sim_cluster_advance(r->c, BK_SECOND);
	w->ledgers = r->oracle.nwriters;
	for (int i = 0; i < w->ledgers; i++)
		bytes += repair_volume(r, &r->writers[i], r->entries[i]);
	slow_job_start(&r->repair, w, "repair", bytes);
	/* Two checks read the first and last entry of a fragment from each bookie. */
	r->repair.overhead = read_overhead(r) + write_overhead(r) +
	    2 * some_entries(r, 2 * fragments) * r->params.ensemble_size;
	for (int i = 0; i < w->ledgers; i++)
		r->repair.overhead +=
		    dropped_volume(r, &r->writers[i], r->entries[i]);
	r->repair.idle = w->ledgers * 3 * BK_SECOND;
	sim_process_run(r->repair.process, &fiber, repair_ledgers, r);
	slow_job_wait(&r->repair, &r->is_repaired, &r->repair_status);
	bk_fiber_cancel(&fiber);
	slow_job_finish(&r->repair);
	for (int i = 0; i < w->ledgers && is_sound(r); i++)
		sim_oracle_check_repair(&r->oracle, &r->writers[i]);
}

uint64_t
slow_run(uint64_t seed, bool verbose, char fault[200])
{
	struct run *r = sim_checked(calloc(1, sizeof(*r)));
	struct slow_job reading;
	uint64_t history;

	setup(r, seed, verbose);
	write_all(r);
	if (is_sound(r)) {
		start_readers(r, &reading, false);
		finish_readers(r, &reading);
	}
	slow_world_heal(&r->world);
	if (is_sound(r) && r->params.ack_quorum > 1 &&
	    r->params.ensemble_size < r->c->nbookies &&
	    sim_chance(r->c->sim, 600))
		repair_all(r);
	else if (is_sound(r) && r->params.write_quorum > 1 &&
	    !r->world.may_warn && sim_chance(r->c->sim, 700) &&
	    can_read_without_victim(r))
		read_past_slow_bookie(r);
	else if (is_sound(r))
		read_from_slow_disks(r);
	sim_oracle_fini(&r->oracle);
	history = sim_history(r->c->sim);
	memcpy(fault, r->c->fault, sizeof(r->c->fault));
	r->c->verbose = false;
	sim_cluster_free(r->c);
	bk_log_to(NULL, NULL);
	free(r);
	return (history);
}
