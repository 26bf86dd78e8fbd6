/*
 * verify.c - "bk-read --verify": reads every replica of each entry.
 *
 * Each replica must have a valid digest, must decrypt if keys were given, and
 * must match the other replicas. Only the payload and the ledger length are
 * compared, because the LAC field may differ between replicas.
 *
 * Many entries are read at once, but they are evaluated in order. Consecutive
 * replicas of one bookie with the same fault are reported in one line.
 */
#include "bk-read/read.h"

#include "base/log.h"
#include "quorum/quorum.h"
#include "tool/keys/keyring_file.h"

#include <bsd/string.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define DIFFERENCE 1
#define WINDOW 64 /* Entries read concurrently. */
#define WHY_SIZE 80

/* The result of reading one replica of an entry. */
struct replica {
	struct verify *v;
	int64_t entry;
	const char *bookie;
	char why[WHY_SIZE]; /* The fault, or "" if the replica is valid. */
	int64_t length;
	uint8_t hash[crypto_generichash_BYTES]; /* Hash of the payload. */
};

/* A run of consecutive replicas on one bookie that have the same fault. */
struct fault {
	const char *bookie;
	char why[WHY_SIZE];
	int64_t first, last;
};

struct verify {
	struct reading *r;
	struct replica *replicas; /* Ring buffer for WINDOW entries. */
	int missing[WINDOW];      /* Pending responses per entry. */
	/* Ids of the next entry to request and of the next entry to compare. */
	int64_t requested, compared;
	struct bk_quorum quorum;
	struct fault faults[BK_ENSEMBLE_MAX];
	size_t nfaults;
	int status;
};

static struct replica *
replicas_of(const struct verify *v, int64_t entry)
{
	return (&v->replicas[entry % WINDOW * v->quorum.write_quorum]);
}

static void
got_replica(void *arg, enum bk_status status, const struct bk_read_entry *e)
{
	struct replica *c = arg;
	struct verify *v = c->v;
	struct bk_keyring *keyring = v->r->o->keyring;
	struct bk_bytes opened;

	if (status == BK_OK && keyring != NULL)
		status = bk_decrypt_entry(keyring, v->r->ledger_id, e->entry_id,
		    e->payload, &opened);
	c->bookie = e->bookie;
	c->why[0] = '\0';
	if (status == BK_OK) {
		c->length = e->header.length;
		(void)crypto_generichash(c->hash, sizeof(c->hash),
		    e->payload.data, e->payload.len, NULL, 0);
	} else
		(void)strlcpy(c->why, bk_decrypt_status_text(keyring, status),
		    sizeof(c->why));
	if (--v->missing[c->entry % WINDOW] == 0 && c->entry == v->compared)
		reading_done(v->r, BK_OK);
}

static void
read_replicas(struct verify *v, int64_t entry)
{
	const struct bk_ledger_meta *m = bk_reader_meta(v->r->reader);
	const struct bk_fragment *s =
	    &m->fragments[bk_ledger_meta_find_fragment(m, entry)];
	struct replica *c = replicas_of(v, entry);
	int i;

	v->missing[entry % WINDOW] = v->quorum.write_quorum;
	for (i = 0; i < v->quorum.write_quorum; i++) {
		c[i].v = v;
		c[i].entry = entry;
		bk_reader_read_from(v->r->reader,
		    s->bookies[bk_quorum_position(&v->quorum, entry, i)], entry,
		    got_replica, &c[i]);
	}
}

/* Logs a range of entries that have the same fault on one bookie, and removes
 * the range from v->faults. */
static void
report_fault(struct verify *v, struct fault *f)
{
	long long id = (long long)v->r->ledger_id;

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
record_fault(struct verify *v, const struct replica *c, const char *why)
{
	struct fault *f = fault_of(v, c->bookie);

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
		f->bookie = c->bookie;
		f->first = c->entry;
		(void)strlcpy(f->why, why, sizeof(f->why));
	}
	f->last = c->entry;
}

static bool
same(const struct replica *a, const struct replica *b)
{
	return (a->length == b->length &&
	    memcmp(a->hash, b->hash, sizeof(a->hash)) == 0);
}

static void
compare_replicas(struct verify *v, int64_t entry)
{
	const struct replica *c = replicas_of(v, entry), *good = NULL;
	const char *why;
	int i;

	for (i = 0; i < v->quorum.write_quorum; i++, c++) {
		why = c->why;
		if (good == NULL && why[0] == '\0')
			good = c;
		if (why[0] == '\0' && !same(c, good))
			why = "replica differs from the first valid replica";
		record_fault(v, c, why);
	}
}

int
verify_entries(struct reading *r, int64_t first, int64_t last)
{
	const struct bk_ledger_meta *m = bk_reader_meta(r->reader);
	struct verify v = {.r = r,
	    .requested = first,
	    .compared = first,
	    .quorum = {m->ensemble_size, m->write_quorum, m->ack_quorum}};

	v.replicas =
	    calloc((size_t)(WINDOW * m->write_quorum), sizeof(*v.replicas));
	if (v.replicas == NULL)
		return (bk_session_fail(BK_ENOMEM, "ledger %lld",
		    (long long)r->ledger_id));
	for (; v.compared <= last; v.compared++) {
		for (; v.requested <= last && v.requested < v.compared + WINDOW;
		     v.requested++)
			read_replicas(&v, v.requested);
		r->wait.done = v.missing[v.compared % WINDOW] == 0;
		(void)reading_wait(r);
		compare_replicas(&v, v.compared);
	}
	while (v.nfaults > 0)
		report_fault(&v, &v.faults[0]);
	free(v.replicas);
	return (v.status);
}
