/*
 * verify.c - "bk-read --verify": reads every replica of each entry.
 *
 * Each replica must have a valid digest, must decrypt if keys were given, and
 * must match the other replicas. Only the payload and the ledger length are
 * compared, because the LAC (last add confirmed) field may differ between
 * replicas.
 *
 * One fragment is verified at a time, by reading it sequentially from each of
 * its bookies. Consecutive replicas of one bookie with the same fault are
 * reported in one line.
 *
 * One timeout may be due to one stuck read. If the reads after it time out too,
 * the bookie's replicas are reported without being requested, in all ledgers,
 * until RETRY_AFTER has passed.
 */
#include "bk-read/read/verify.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/core/credentials.h"
#include "client/core/encrypted_batch.h"
#include "client/ledger/reader/replica_scan.h"
#include "config/keys/keyring_file.h"

#include <bsd/string.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

#define DIFFERENCE 1
/* Must hold the longest status text. record_fault() would not recognize a
 * truncated text as the same fault. */
#define WHY_SIZE 160
#define RETRY_AFTER (60 * BK_SECOND)

/* A bookie of the fragment that is being verified. */
struct member {
	struct verify *v;
	const char *bookie;
	int position;
	struct bk_scan *scan;
	/* The bookie's replica of `entry`, or NULL until it has been read. */
	const struct bk_scan_result *replica;
	int64_t entry;
};

/* A range of entries whose replicas on one bookie all have the same fault, such
 * as being missing. The range is reported in one line. */
struct fault {
	const char *bookie;
	char why[WHY_SIZE];
	int64_t first, last;
};

struct verify {
	struct reading *r;
	struct bk_ledger_keys keys;
	struct member members[BK_ENSEMBLE_MAX];
	int64_t last; /* The last entry to verify in the current fragment. */
	struct fault faults[BK_ENSEMBLE_MAX];
	size_t nfaults;
	struct bk_decryptor decryptor;
	struct bk_zstd zstd;
	int status;
};

/* Logs a range of entries that have the same fault on one bookie, and removes
 * the range from v->faults. */
static void
report_fault(struct verify *v, struct fault *f)
{
	long long id = (long long)v->r->walk.ledger_id;

	if (f->first == f->last)
		bk_log(BK_LOG_ERROR, "ledger %lld entry %lld: bookie %s: %s",
		    id, (long long)f->first, f->bookie, f->why);
	else
		bk_log(BK_LOG_ERROR,
		    "ledger %lld entries %lld-%lld: bookie %s: %s", id,
		    (long long)f->first, (long long)f->last, f->bookie, f->why);
	*f = v->faults[--v->nfaults];
}

/* Returns the range of faulty entries that is being collected for this bookie,
 * or NULL if there is none. */
static struct fault *
fault_of(struct verify *v, const char *bookie)
{
	size_t i;

	for (i = 0; i < v->nfaults; i++)
		if (strcmp(v->faults[i].bookie, bookie) == 0)
			return (&v->faults[i]);
	return (NULL);
}

/* Records the result for one replica. `why` describes its fault, or is "" if it
 * is valid. Consecutive equal faults on one bookie are logged together. */
static void
record_fault(struct verify *v, const char *bookie, int64_t entry,
    const char *why)
{
	struct fault *f = fault_of(v, bookie);

	if (f != NULL && strcmp(f->why, why) != 0) {
		report_fault(v, f);
		f = NULL;
	}
	if (why[0] == '\0')
		return;
	v->status = DIFFERENCE;
	if (f == NULL) {
		if (v->nfaults == BK_ENSEMBLE_MAX)
			report_fault(v, &v->faults[0]);
		f = &v->faults[v->nfaults++];
		*f = (struct fault){.bookie = bookie, .first = entry};
		(void)strlcpy(f->why, why, sizeof(f->why));
	}
	f->last = entry;
}

static bool
same(const struct bk_batch_entry *a, const struct bk_batch_entry *b)
{
	return (a->header.length == b->header.length &&
	    a->payload.len == b->payload.len &&
	    memcmp(a->payload.data, b->payload.data, a->payload.len) == 0);
}

/* Returns a text that describes what is wrong with one replica of an entry, or
 * "" if it is valid. *good is the first valid replica of the entry, or NULL if
 * there is none yet. */
static const char *
examine(struct verify *v, const struct bk_scan_result *replica,
    const struct bk_batch_entry **good)
{
	struct bk_keyring *keyring = v->r->o->keyring;
	enum bk_status status = replica->status;

	if (status == BK_OK && *good != NULL && same(replica->entry, *good))
		return ("");
	if (status == BK_OK && keyring != NULL) {
		struct bk_batch_entry e = *replica->entry;

		status = bk_decryptor_open(&v->decryptor, keyring, &v->zstd,
		    bk_encrypted_for(bk_reader_meta(v->r->walk.reader),
			v->r->walk.ledger_id),
		    &e);
		if (status == BK_ENOENTRY)
			return (
			    "the first entry of its encrypted batch is unreadable");
	}
	/* The full text of BK_EIO also names the metadata store as a cause. */
	if (status == BK_EIO)
		return (bk_status_brief(status));
	if (status != BK_OK)
		return (bk_decrypt_status_text(keyring, status));
	if (*good != NULL)
		return ("replica differs from the first valid replica");
	*good = replica->entry;
	return ("");
}

static struct silent_bookie *
find_silent(struct bookie_health *health, const struct bk_peer *peer)
{
	for (size_t i = 0; i < health->nsilent; i++)
		if (health->silent[i].peer == peer)
			return (&health->silent[i]);
	return (NULL);
}

/* Like bk_scan_get(), but does not wait for a bookie that has stopped responding. */
static const struct bk_scan_result *
get_replica(const struct member *m, int64_t entry)
{
	static const struct bk_scan_result timeout = {.status = BK_ETIMEOUT};
	struct bookie_health *health = m->v->r->health;
	const struct bk_client *c = &m->v->r->s->client;
	const struct bk_peer *peer = bk_scan_pending(m->scan).peer;
	struct silent_bookie *s = find_silent(health, peer);
	const struct bk_scan_result *r;

	if (s != NULL &&
	    s->last_timeout - s->first_timeout >= c->request_timeout / 2 &&
	    bk_now(c->env) - s->last_timeout < RETRY_AFTER)
		return (&timeout);
	if ((r = bk_scan_get(m->scan, entry)) == NULL)
		return (NULL);
	if (r->status != BK_ETIMEOUT) {
		if (s != NULL)
			*s = health->silent[--health->nsilent];
	} else if (s != NULL) {
		s->last_timeout = bk_now(c->env);
	} else if (health->nsilent < BK_ENSEMBLE_MAX) {
		health->silent[health->nsilent++] = (struct silent_bookie){peer,
		    bk_now(c->env), bk_now(c->env)};
	}
	return (r);
}

/* Compares the replicas of an entry. Returns false if some of them have not
 * been read yet. */
static bool
compare_replicas(struct verify *v, int64_t entry)
{
	const struct bk_quorum *q = &v->keys.quorum;
	struct member *members[BK_ENSEMBLE_MAX];
	const struct bk_batch_entry *good = NULL;
	int n = q->write_quorum;
	bool complete = true;

	for (int i = 0; i < n; i++) {
		members[i] = &v->members[bk_quorum_position(q, entry, i)];
		if (members[i]->entry != entry || members[i]->replica == NULL)
			members[i]->replica = get_replica(members[i], entry);
		members[i]->entry = entry;
		complete = complete && members[i]->replica != NULL;
	}
	for (int i = 0; complete && i < n; i++)
		record_fault(v, members[i]->bookie, entry,
		    examine(v, members[i]->replica, &good));
	return (complete);
}

static int64_t
predict(void *arg, int64_t from)
{
	const struct member *m = arg;

	return (bk_quorum_first_on(&m->v->keys.quorum, m->position, from,
	    m->v->last));
}

static void
scan_ready(void *arg)
{
	const struct member *m = arg;

	reading_done(m->v->r, BK_OK);
}

/* Verifies the entries from `first` to v->last, which are in this fragment. */
static void
verify_fragment(struct verify *v, const struct bk_fragment *f, int64_t first)
{
	struct bk_scan_config config = {
	    .c = &v->r->s->client,
	    .ledger_id = v->r->walk.ledger_id,
	    .digester = &v->keys.digester,
	    .last = v->last,
	    .entry_size =
		bk_average_entry_size(bk_reader_meta(v->r->walk.reader)->length,
		    bk_reader_meta(v->r->walk.reader)->last_entry),
	    .predict = predict,
	    .ready = scan_ready,
	};
	int size = v->keys.quorum.ensemble_size;

	for (int i = 0; i < size; i++) {
		config.bookie = f->bookies[i];
		config.arg = &v->members[i];
		v->members[i] = (struct member){.v = v,
		    .bookie = f->bookies[i],
		    .position = i,
		    .scan = xnonnull(bk_scan_new(&config))};
	}
	for (int64_t entry = first; entry <= v->last; entry++)
		while (!compare_replicas(v, entry))
			(void)reading_wait(v->r);
	for (int i = 0; i < size; i++)
		bk_scan_free(v->members[i].scan);
}

static enum bk_status
derive_keys(struct verify *v, const struct bk_ledger_meta *m)
{
	const struct options *o = v->r->o;

	return (bk_ledger_keys_derive(m, o->has_password ? &o->password : NULL,
	    &v->keys));
}

static void
verify_range(struct verify *v, int64_t first, int64_t last)
{
	const struct bk_ledger_meta *m = bk_reader_meta(v->r->walk.reader);

	for (; first <= last; first = v->last + 1) {
		size_t i = bk_ledger_meta_find_fragment(m, first);

		v->last = i + 1 < m->nfragments ?
		    MIN(last, m->fragments[i + 1].first_entry - 1) :
		    last;
		verify_fragment(v, &m->fragments[i], first);
	}
}

static bool
find_carrier(void *carrier, const struct bk_read_entry *entry)
{
	struct bk_encrypted_span span;

	if (bk_encrypted_span_get(entry->payload, &span))
		*(int64_t *)carrier = span.first;
	return (true);
}

int
verify_entries(struct reading *r, int64_t first, int64_t last)
{
	static const struct bk_read_options as_stored = {.unconfirmed = true};
	struct verify v = {.r = r};
	enum bk_status status = derive_keys(&v, bk_reader_meta(r->walk.reader));
	int64_t carrier = first;

	/* An entry inside an encrypted batch depends on the batch's first. */
	if (r->o->keyring != NULL && first > 0)
		(void)bk_reader_scan(r->walk.reader, first, first, &as_stored,
		    find_carrier, &carrier);
	if (status == BK_OK && carrier < first)
		verify_range(&v, carrier, carrier);
	if (status == BK_OK)
		verify_range(&v, first, last);
	bk_decryptor_fini(&v.decryptor);
	bk_zstd_fini(&v.zstd);
	while (v.nfaults > 0)
		report_fault(&v, &v.faults[0]);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "ledger %lld",
		    (long long)r->walk.ledger_id));
	return (v.status);
}
