/*
 * check.c - verifies a bookie's data after a simulated power failure, either
 * through the storage API or through a running daemon.
 */
#include "t/sim/powerloss/check.h"
#include "bk-bookied/store/store.h"
#include "t/lib/alarms.h"
#include "t/sim/powerloss/load.h"
#include "t/sim/sim.h"
#include "wire/bookie/batch.h"

#include <dlfcn.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIMIT (30 * BK_SECOND)
#define NEW_LEDGER INT64_C(1000000)
#define NEW_ENTRIES 20

static int result_pipe[2];

/* Set in checking processes. Their data is disposable, so fsync() and
 * fdatasync() do nothing there. */
static bool is_child;

static int
pass_on(const char *name, int fd)
{
	int (*next)(int fd);

	if (is_child)
		return (0);
	*(void **)&next = dlsym(RTLD_NEXT, name);
	return (next(fd));
}

int
fdatasync(int fd)
{
	return (pass_on("fdatasync", fd));
}

int
fsync(int fd)
{
	return (pass_on("fsync", fd));
}

const char *
check_in_child(void (*fn)(void *arg), void *arg)
{
	static char text[400];
	int status;
	ssize_t n;
	pid_t pid;

	if (pipe(result_pipe) == -1 || (pid = fork()) == -1)
		return ("cannot start the checking process");
	if (pid == 0) {
		is_child = true;
		(void)close(result_pipe[0]);
		(void)alarm(120);
		fn(arg);
		_exit(0);
	}
	(void)close(result_pipe[1]);
	n = read(result_pipe[0], text, sizeof(text) - 1);
	(void)close(result_pipe[0]);
	text[n > 0 ? n : 0] = '\0';
	(void)waitpid(pid, &status, 0);
	if (text[0] == '\0' && status != 0)
		(void)snprintf(text, sizeof(text),
		    "the checking process ended with wait status 0x%x",
		    (unsigned)status);
	return (text);
}

void
check_failed(const char *fmt, ...)
{
	char text[400];
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	(void)!write(result_pipe[1], text, (size_t)n);
	_exit(1);
}

void
check_no_alarm(void)
{
	const char *text = alarms_end();

	if (*text != '\0')
		check_failed("an alarm without a cause: %s", text);
}

/* Checks through the ledger storage API. */

struct opened {
	struct bk_loop *loop;
	struct store *store;
	uint64_t synced;
	bool has_failed;
	bool waits;
	uint64_t position;
	bool done;
};

static void
on_synced(void *arg, uint64_t position)
{
	struct opened *o = arg;

	o->synced = position;
	o->done = o->done || (o->waits && position >= o->position);
}

static void
on_capacity(void *arg)
{
	(void)arg;
}

static void
on_mode(void *arg, bool readonly, const char *why)
{
	(void)arg;
	(void)readonly;
	(void)why;
}

static void
on_failed(void *arg, const char *what)
{
	(void)arg;
	check_failed("ledger storage failed: %s", what);
}

static void
on_moved(void *arg, int64_t ledger_id, bool fenced, bool deleted)
{
	(void)arg;
	(void)ledger_id;
	(void)fenced;
	(void)deleted;
}

static void
open_store(struct opened *o, const struct bookie_dirs *dirs)
{
	static const struct store_events events = {.synced = on_synced,
	    .capacity = on_capacity,
	    .mode = on_mode,
	    .failed = on_failed,
	    .ledger_changed = on_moved};
	struct store_config config = {
	    .journal_dirs = &dirs->journal,
	    .njournal_dirs = 1,
	    .ledger_dirs = &dirs->ledgers,
	    .nledger_dirs = 1,
	    .memtable_bytes = 1 << 20,
	    .journal_max = 1 << 20,
	    .high_mark = 0.999,
	    .low_mark = 0.99,
	};
	struct store_replay replay;
	const char *why = "out of memory";

	*o = (struct opened){.loop = bk_loop_new()};
	if (o->loop == NULL ||
	    store_open(o->loop, &config, &events, o, &o->store, &replay,
		&why) != BK_OK)
		check_failed("cannot open ledger storage: %s", why);
}

static void
on_poll(void *arg)
{
	struct opened *o = arg;

	bk_loop_stop(o->loop);
}

int
recompress_store(const struct bookie_dirs *dirs)
{
	enum recompress_state state;
	struct store_compaction c;
	struct bk_timer *timer;
	struct opened o;

	open_store(&o, dirs);
	timer = sim_checked(bk_timer_new(o.loop, on_poll, &o));
	store_recompress(o.store);
	while ((state = store_recompress_poll(o.store)) == RECOMPRESS_RUNNING) {
		bk_timer_set(timer, BK_MS);
		(void)bk_loop_run(o.loop);
	}
	store_compaction(o.store, &c);
	bk_timer_free(timer);
	store_close(o.store);
	bk_loop_free(o.loop);
	return (state != RECOMPRESS_FINISHED || c.replaced == 0);
}

struct reading {
	struct store_entry entry;
	bool done;
};

static void
have_read(void *arg, struct store_entry *entry)
{
	struct reading *r = arg;

	r->entry = *entry;
	r->done = true;
}

/* Read an entry and check its contents. A failed read is an error only if
 * `must` is true. */
static void
check_entry(struct opened *o, int64_t ledger_id, int64_t entry_id, bool must)
{
	struct reading r = {0};

	if (!store_read(o->store, ledger_id, entry_id, false, &r.entry,
		have_read, &r))
		(void)bk_loop_run_until(o->loop, &r.done,
		    bk_clock_now() + LIMIT);
	if (r.entry.status == BK_OK &&
	    !load_is_entry(r.entry.bytes, ledger_id, entry_id))
		check_failed("entry %" PRId64 " of ledger %" PRId64
			     " has the wrong "
			     "contents",
		    entry_id, ledger_id);
	if (must && r.entry.status != BK_OK)
		check_failed("cannot read back entry %" PRId64 " of ledger "
			     "%" PRId64 ": %s",
		    entry_id, ledger_id, bk_status_name(r.entry.status));
	store_entry_release(&r.entry);
}

static void
check_state(struct opened *o, const struct ack *p)
{
	uint8_t packet[BK_LAC_PACKET_MAX];
	struct store_ledger l;

	store_ledger(o->store, p->ledger_id, &l);
	if (p->kind == ACK_FENCE && !l.fenced)
		check_failed("ledger %" PRId64 " is not fenced", p->ledger_id);
	if (p->kind != ACK_LAC)
		return;
	if (store_explicit_lac(o->store, p->ledger_id, packet) == 0 ||
	    (int64_t)bk_be64_get(packet + 8) < p->id)
		check_failed("ledger %" PRId64 " has lost its explicit LAC",
		    p->ledger_id);
}

static void
check_acks(struct opened *o, const struct acks *p, size_t size)
{
	size_t i;

	for (i = 0; i < p->n; i++) {
		const struct ack *at = &p->list[i];

		if (at->kind == ACK_ENTRY)
			check_entry(o, at->ledger_id, at->id, at->at <= size);
		else if (at->at <= size)
			check_state(o, at);
	}
}

static void
add_entry(struct opened *o, int64_t entry_id)
{
	static uint8_t bytes[LOAD_ENTRY_MAX];
	struct store_add add = {.master_key = load_key};
	enum bk_status status;

	add.entry.data = bytes;
	add.entry.len = load_entry(NEW_LEDGER, entry_id, bytes);
	o->waits = o->done = false;
	status = store_add(o->store, &add, &o->position);
	if (status != BK_OK)
		check_failed("cannot add a new entry: %s",
		    bk_status_name(status));
	o->waits = true;
	o->done = o->position <= o->synced;
	if (!bk_loop_run_until(o->loop, &o->done, bk_clock_now() + LIMIT))
		check_failed("timed out waiting for the sync of a new entry");
}

void
check_store(const struct bookie_dirs *dirs, const struct acks *p, size_t size)
{
	struct opened o;
	int64_t e;

	alarms_begin();
	open_store(&o, dirs);
	check_acks(&o, p, size);
	for (e = 0; e < NEW_ENTRIES; e++)
		add_entry(&o, e);
	/* A power failure may cause a warning, but an orderly restart may not. */
	alarms_begin();
	store_close(o.store);
	bk_loop_free(o.loop);
	open_store(&o, dirs);
	check_acks(&o, p, size);
	for (e = 0; e < NEW_ENTRIES; e++)
		check_entry(&o, NEW_LEDGER, e, true);
	check_no_alarm();
	_exit(0);
}

/* Checks through the daemon's socket. */

static void
check_read(struct wire_client *c, const struct ack *p)
{
	struct bk_request req = {.op = BK_OP_READ,
	    .version = 3,
	    .ledger_id = p->ledger_id,
	    .entry_id = p->id};
	struct bk_response resp;

	if (!wire_send(c, &req) || !wire_receive(c, &resp))
		check_failed("no response to a read");
	if (resp.status != BK_OK ||
	    !load_is_entry(resp.body, p->ledger_id, p->id))
		check_failed("cannot read back entry %" PRId64 " of ledger "
			     "%" PRId64 ": %s",
		    p->id, p->ledger_id, bk_status_name(resp.status));
}

/* Check that a batch read returns the entry with its original timestamp. */
static void
check_time(struct wire_client *c, const struct ack *p)
{
	static struct bk_batch_reader reader;
	static struct bk_zstd zstd;
	struct bk_request req = {.op = BK_OP_READ,
	    .version = 3,
	    .flags = BK_REQ_BATCHES,
	    .ledger_id = p->ledger_id,
	    .entry_id = p->id,
	    .max_count = 1};
	const struct bk_batch_entry *e;
	struct bk_response resp;

	if (!wire_send(c, &req) || !wire_receive(c, &resp))
		check_failed("no response to a read of batches");
	if (resp.status != BK_OK || (resp.present & BK_RESP_BATCHES) == 0 ||
	    bk_batch_open(&reader, &zstd, resp.body) != BK_OK ||
	    (e = bk_batch_seek(&reader, p->id)) == NULL ||
	    e->header.entry_id != p->id ||
	    e->time_ms != load_time(p->ledger_id, p->id))
		check_failed("entry %" PRId64 " of ledger %" PRId64
			     " has lost its time",
		    p->id, p->ledger_id);
}

static void
check_fenced(struct wire_client *c, const struct ack *p)
{
	static uint8_t entry[LOAD_ENTRY_MAX];
	struct bk_request req = {.op = BK_OP_ADD,
	    .version = 3,
	    .ledger_id = p->ledger_id,
	    .entry_id = 100000,
	    .flags = BK_REQ_KEY,
	    .master_key = load_key};
	struct bk_response resp;

	req.body.data = entry;
	req.body.len = load_entry(p->ledger_id, req.entry_id, entry);
	if (!wire_send(c, &req) || !wire_receive(c, &resp))
		check_failed("no response to an add");
	if (resp.status != BK_EFENCED)
		check_failed("an add to fenced ledger %" PRId64 " returned %s "
			     "instead of EFENCED",
		    p->ledger_id, bk_status_name(resp.status));
}

void
check_served(const char *socket, const struct acks *p, size_t size)
{
	struct bk_request info = {.op = BK_OP_BOOKIE_INFO, .version = 3};
	struct bk_response resp;
	struct wire_client c;
	size_t i;

	if (!wire_open(&c, socket))
		check_failed("cannot connect to the bookie");
	/* The socket listens before the bookie has started. Only a response proves
	 * the start in a state without acknowledged entries. */
	if (!wire_send(&c, &info) || !wire_receive(&c, &resp))
		check_failed("the bookie does not respond");
	for (i = 0; i < p->n && p->list[i].at <= size; i++) {
		if (p->list[i].kind == ACK_ENTRY)
			check_read(&c, &p->list[i]);
		else if (p->list[i].kind == ACK_FENCE)
			check_fenced(&c, &p->list[i]);
		if (p->list[i].kind == ACK_ENTRY && i % 8 == 0)
			check_time(&c, &p->list[i]);
	}
	wire_close(&c);
}
