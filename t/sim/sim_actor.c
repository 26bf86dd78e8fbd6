/*
 * sim_actor.c - drives the client library as a writer, recovery or reader, and
 * checks every result that the library reports.
 */
#include "t/sim/sim_actor.h"

#include "client/ledger/writer/writer_impl.h"

#include <bsd/string.h>
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

static uint64_t
mix(uint64_t x)
{
	x ^= x >> 31;
	x *= UINT64_C(0x7fb5d329728ea185);
	x ^= x >> 27;
	x *= UINT64_C(0x81dadef4bc2dd44d);
	return (x ^ x >> 33);
}

static size_t
payload_size(uint64_t key, int64_t entry_id, size_t max)
{
	return ((size_t)(mix(key + (uint64_t)entry_id * 2) % (max + 1)));
}

size_t
sim_payload(uint64_t key, int64_t entry_id, size_t max, uint8_t *out)
{
	size_t len = payload_size(key, entry_id, max), i;

	for (i = 0; i < len; i += 8) {
		uint64_t x = htole64(mix(key ^ i ^
		    (i > 0 && SIM_COMPRESSIBLE(key) ?
			    0 :
			    (uint64_t)entry_id << 20)));

		if (len - i >= 8)
			memcpy(out + i, &x, 8);
		else
			memcpy(out + i, &x, len - i);
	}
	return (len);
}

struct bk_bytes
sim_writer_payload(const struct sim_writer *a, int64_t entry_id)
{
	static uint8_t data[SIM_ENTRY_MAX];

	return ((struct bk_bytes){data,
	    sim_payload(a->key, entry_id, a->size_max, data)});
}

int64_t
sim_payload_sum(uint64_t key, int64_t entry_id, size_t max)
{
	/* The invariant checks call this with increasing entry ids. Cache the
	 * last sum, and add only the sizes of the new entries. */
	static uint64_t last_key;
	static size_t last_max;
	static int64_t count, sum;

	if (key != last_key || max != last_max || count > entry_id + 1)
		count = sum = 0;
	last_key = key;
	last_max = max;
	while (count <= entry_id)
		sum += (int64_t)payload_size(key, count++, max);
	return (sum);
}

void
sim_process_run(struct sim_process *p, struct bk_fiber **handle,
    bk_fiber_fn *fn, void *arg)
{
	(void)bk_fiber_start(p->client.env, handle, fn, arg);
	(void)sim_checked(*handle);
}

/* Writers. */

/* A writer follows its clock backwards only in a larger step than this. */
#define SMALL_STEP_MS 10000

/* Record the time that the writer gave to the entry that was just added. */
static void
record_time(struct sim_writer *a, int64_t id)
{
	int64_t back;

	if (a->times == NULL)
		return;
	a->times[id] = a->w->pipeline.time_ms;
	back = id > 0 ? a->times[id - 1] - a->times[id] : 0;
	if (a->times[id] < 1 || (back > 0 && back <= SMALL_STEP_MS))
		sim_fail(a->process->cluster,
		    "time: entry %" PRId64 " is older than its predecessor",
		    id);
}

/* Add the input that has appeared, as far as the writer takes it. */
static void
add_input(struct sim_writer *a)
{
	int64_t id;

	if (a->failed || a->closed || a->w == NULL)
		return;
	for (; a->pace == 0 || a->waiting > 0; a->waiting--) {
		int64_t e = bk_writer_pushed(a->w) + 1;
		struct bk_bytes payload;

		if (e >= a->entries)
			break;
		payload = sim_writer_payload(a, e);
		if (bk_writer_add(a->w, payload.data, payload.len, &id) != 0) {
			if (errno != EAGAIN && errno != EPIPE)
				sim_fail(a->process->cluster, "add: %s",
				    strerror(errno));
			break;
		}
		a->pushed = id + 1;
		record_time(a, id);
		if (id != e)
			sim_fail(a->process->cluster,
			    "entry %" PRId64 " got id %" PRId64, e, id);
	}
}

static void
write_more(void *arg)
{
	struct sim_writer *a = arg;

	if (a->failed || a->closed || a->w == NULL)
		return;
	a->waiting = a->burst + (a->catches_up ? a->waiting : 0);
	add_input(a);
	if (a->pace > 0)
		sim_event_set(a->process->cluster->sim, &a->next, a->pace,
		    write_more, a);
}

static void
writer_closed(void *arg, enum bk_status status)
{
	struct sim_writer *a = arg;
	struct bk_ledger_meta m;
	int32_t version;

	if (a->closed)
		sim_fail(a->process->cluster, "the close callback ran twice");
	sim_trace(a->process->cluster, "writer: closed: %s, acked %" PRId64,
	    bk_status_name(status), a->acked);
	a->closed = true;
	a->ended = true;
	a->close_status = status;
	if (status != BK_OK)
		return;
	/* The stored metadata must match the writer's view of the ledger. */
	if (!sim_cluster_metadata(a->process->cluster, a->ledger_id, &m,
		&version)) {
		sim_fail(a->process->cluster,
		    "the closed ledger has no metadata");
		return;
	}
	if (m.state != BK_LEDGER_CLOSED || m.last_entry != a->acked ||
	    m.length != bk_writer_length(a->w))
		sim_fail(a->process->cluster,
		    "finality: the writer closed at entry %" PRId64 ", but "
		    "the metadata has %" PRId64,
		    a->acked, m.last_entry);
	bk_ledger_meta_fini(&m);
}

static void
close_if_done(struct sim_writer *a)
{
	if (a->failed || a->acked + 1 >= a->entries) {
		if (a->close && !a->closed)
			bk_writer_close(a->w, writer_closed, a);
		else if (a->failed)
			a->ended = true;
	}
}

static void
acked(void *arg, int64_t last)
{
	struct sim_writer *a = arg;
	int64_t first;

	sim_mark(a->process->cluster->sim, (uint64_t)last);
	if (last <= a->acked || last > bk_writer_pushed(a->w))
		sim_fail(a->process->cluster,
		    "ack order: entry %" PRId64 " was acknowledged after "
		    "entry %" PRId64,
		    last, a->acked);
	if (a->failed || a->closed)
		sim_fail(a->process->cluster,
		    "ack order: an entry was acknowledged after the "
		    "writer failed or closed");
	first = a->acked + 1;
	a->acked = last;
	if (a->on_acked != NULL)
		a->on_acked(a->on_acked_arg, a, first);
	close_if_done(a);
}

static void
writable(void *arg)
{
	struct sim_writer *a = arg;

	if (a->pace == 0 || a->catches_up)
		add_input(a);
}

static void
failed(void *arg, enum bk_status status)
{
	struct sim_writer *a = arg;

	if (a->failed || a->closed)
		sim_fail(a->process->cluster,
		    "the failure callback ran after the writer failed or "
		    "closed");
	sim_trace(a->process->cluster, "writer: failed: %s, acked %" PRId64,
	    bk_status_name(status), a->acked);
	a->failed = true;
	a->failure = status;
	a->process->writer_failed = true;
	close_if_done(a);
}

static void
replaced(void *arg, const char *lost, enum bk_status why, const char *spare,
    int64_t entry)
{
	struct sim_writer *a = arg;
	int bookie = sim_cluster_find(a->process->cluster, lost);

	if (bookie >= 0)
		a->abandoned |= 1U << bookie;
	sim_trace(a->process->cluster, "writer: %s (%s) -> %s from %" PRId64,
	    lost, bk_status_name(why), spare != NULL ? spare : "none", entry);
	if (spare != NULL)
		a->replaced++;
	else
		a->without++;
	a->replaced_at = entry;
	(void)strlcpy(a->lost, lost, sizeof(a->lost));
	(void)strlcpy(a->spare, spare != NULL ? spare : "", sizeof(a->spare));
}

static void
create_writer(void *arg)
{
	static const struct bk_writer_events events = {
	    .acked = acked,
	    .writable = writable,
	    .failed = failed,
	    .replaced = replaced,
	};
	struct sim_writer *a = arg;
	enum bk_status status = bk_writer_create(&a->process->client,
	    &a->params, &events, a, &a->w);

	a->created = true;
	a->create_status = status;
	if (status != BK_OK) {
		a->ended = true;
		return;
	}
	a->ledger_id = bk_writer_ledger(a->w);
	write_more(a);
	close_if_done(a);
}

void
sim_writer_start(struct sim_writer *a)
{
	a->acked = -1;
	a->ledger_id = -1;
	sim_process_run(a->process, &a->fiber, create_writer, a);
}

void
sim_writer_more(struct sim_writer *a, int64_t entries)
{
	a->entries = entries;
	write_more(a);
}

void
sim_writer_stop(struct sim_writer *a)
{
	bk_fiber_cancel(&a->fiber);
	sim_event_stop(&a->next);
	bk_writer_free(a->w);
	a->w = NULL;
	a->ended = true;
}

int
sim_writer_member(const struct sim_writer *a, int position)
{
	const struct sim_cluster *c = a->process->cluster;
	struct bk_ledger_meta m;
	int32_t version;
	int i;

	if (!sim_cluster_metadata(c, a->ledger_id, &m, &version))
		return (-1);
	i = sim_cluster_find(c,
	    m.fragments[m.nfragments - 1].bookies[position]);
	bk_ledger_meta_fini(&m);
	return (i);
}

/* Recoveries. */

static void
recover(void *arg)
{
	struct sim_recovery *a = arg;
	int64_t last_entry, length;
	enum bk_status status = bk_recover(&a->process->client, a->ledger_id,
	    a->with_password ? &a->password : NULL, &last_entry, &length);

	if (bk_fiber_cancelled())
		return;
	sim_mark(a->process->cluster->sim, (uint64_t)last_entry);
	sim_trace(a->process->cluster, "recovery: %s, end %" PRId64,
	    bk_status_name(status), last_entry);
	a->ended = true;
	a->reported = true;
	a->status = status;
	a->last_entry = last_entry;
	a->length = length;
}

void
sim_recovery_start(struct sim_recovery *a)
{
	a->ended = false;
	sim_process_run(a->process, &a->fiber, recover, a);
}

void
sim_recovery_stop(struct sim_recovery *a)
{
	bk_fiber_cancel(&a->fiber);
	a->ended = true;
}

/* Readers. */

static void read_more(struct sim_reader *a);

/* Check that a reader's LAC covers only entries that were acknowledged to the
 * writer or lie within the closed ledger. */
static void
check_lac(const struct sim_reader *a)
{
	struct bk_ledger_meta m;
	int32_t version;
	bool closed;

	if (a->lac <= a->writer->acked)
		return;
	closed = sim_cluster_metadata(a->process->cluster, a->ledger_id, &m,
	    &version);
	if (!closed || m.state != BK_LEDGER_CLOSED || a->lac > m.last_entry)
		sim_fail(a->process->cluster,
		    "safe LAC: a reader has LAC %" PRId64 ", but the last "
		    "acknowledged entry is %" PRId64,
		    a->lac, a->writer->acked);
	if (closed)
		bk_ledger_meta_fini(&m);
}

static void
watch_lac(struct sim_reader *a)
{
	int64_t lac = bk_reader_lac(a->r);

	if (lac < a->lac)
		sim_fail(a->process->cluster,
		    "safe LAC: a reader's LAC fell from %" PRId64 " to "
		    "%" PRId64,
		    a->lac, lac);
	a->lac = lac;
	check_lac(a);
}

static bool
each(void *arg, const struct bk_read_entry *entry)
{
	struct sim_reader *a = arg;

	sim_mark(a->process->cluster->sim, (uint64_t)entry->entry_id);
	if (entry->entry_id != a->next)
		sim_fail(a->process->cluster,
		    "read order: got entry %" PRId64 ", expected %" PRId64,
		    entry->entry_id, a->next);
	if (!bk_bytes_equal(entry->payload,
		sim_writer_payload(a->writer, entry->entry_id)))
		sim_fail(a->process->cluster,
		    "durability: entry %" PRId64 " has the wrong payload",
		    entry->entry_id);
	if (a->writer->times != NULL &&
	    entry->time_ms != a->writer->times[entry->entry_id] &&
	    (entry->time_ms != BK_TIME_UNKNOWN || a->writer->keeps_times))
		sim_fail(a->process->cluster,
		    "time: entry %" PRId64 " has the wrong time",
		    entry->entry_id);
	a->from = entry->bookie;
	a->next = entry->entry_id + 1;
	watch_lac(a);
	return (a->pause_every == 0 || a->next % a->pause_every != 0);
}

static void
resume_reader(void *arg)
{
	struct sim_reader *a = arg;

	if (a->r != NULL && !a->ended) {
		bk_reader_resume(a->r);
		sim_event_set(a->process->cluster->sim, &a->resume, 5 * BK_MS,
		    resume_reader, a);
	}
}

static void
waited(void *arg, enum bk_status status)
{
	struct sim_reader *a = arg;

	watch_lac(a);
	if (status == BK_OK || status == BK_ETIMEOUT) {
		read_more(a);
		return;
	}
	a->ended = true;
	a->status = status;
}

static void
have_read(void *arg, enum bk_status status)
{
	struct sim_reader *a = arg;

	if (status == BK_OK && a->follow &&
	    !(bk_reader_closed(a->r) && a->next > bk_reader_lac(a->r))) {
		bk_reader_wait(a->r, a->next - 1, BK_SECOND, waited, a);
		return;
	}
	a->ended = true;
	a->status = status;
}

static void
read_more(struct sim_reader *a)
{
	struct bk_read_options options = {
	    .unconfirmed = a->unconfirmed,
	    .bookie = a->bookie,
	    .keyring = a->writer->params.keyring,
	};

	bk_reader_read(a->r, a->next, INT64_MAX, &options, each, have_read, a);
}

static void
open_reader(void *arg)
{
	struct sim_reader *a = arg;
	enum bk_status status =
	    bk_reader_open(&a->process->client, a->ledger_id, NULL, &a->r);

	a->opened = true;
	a->open_status = status;
	if (status != BK_OK) {
		a->ended = true;
		a->status = status;
		return;
	}
	watch_lac(a);
	if (!a->hold)
		sim_reader_go(a);
}

void
sim_reader_go(struct sim_reader *a)
{
	if (a->pause_every > 0)
		resume_reader(a);
	read_more(a);
}

void
sim_reader_start(struct sim_reader *a)
{
	a->ended = false;
	a->opened = false;
	a->next = a->first;
	a->lac = -1;
	a->r = NULL;
	sim_process_run(a->process, &a->fiber, open_reader, a);
}

void
sim_reader_stop(struct sim_reader *a)
{
	bk_fiber_cancel(&a->fiber);
	sim_event_stop(&a->resume);
	bk_reader_free(a->r);
	a->r = NULL;
	a->ended = true;
}
