/* progress.c - waits until a healthy cluster has done all its work by itself. */
#include "t/sim/life/life.h"

#include "bk-bookied/store/store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One search for unfinished work. */
struct survey {
	struct life *life;
	int64_t began;  /* When the faults ended. */
	char work[160]; /* The first finding, or "". */
};

static void
note(struct survey *s, const char *who, const char *what, int64_t ledger_id)
{
	if (s->work[0] == '\0')
		(void)snprintf(s->work, sizeof(s->work),
		    "%s %s ledger %" PRId64, who, what, ledger_id);
}

static void
survey_programs(struct survey *s)
{
	const struct life *l = s->life;

	for (int i = 0; i < l->nprograms; i++) {
		const struct program *p = &l->programs[i];
		const struct log *g = p->log;
		bool is_busy = g != NULL && p->is_wanted;

		if (is_busy && p == g->writer)
			is_busy = g->must_close || g->unsent + g->unacked > 0;
		if (i < l->nbookies)
			is_busy = p->machine->state == RUNNING &&
			    (p->machine->store == NULL ||
				store_readonly(p->machine->store, NULL));
		if (is_busy)
			(void)snprintf(s->work, sizeof(s->work),
			    "the %s on %s is stuck", p->name, p->machine->name);
	}
}

static void
survey_node(void *arg, const char *path)
{
	const char *mark = strstr(path, "/urL");

	if (mark != NULL)
		note(arg, "the store", "has a repair mark or lock for",
		    strtoll(mark + 4, NULL, 10));
}

/* Entries age from the end of their ledger, and only while the machines run. */
static void
survey_limits(struct survey *s, const struct log *g)
{
	int64_t later = 0, bytes = 0, runs = 0, id = -1;
	struct bk_ledger_meta m;
	int run = 0;

	for (int i = g->n; g->has_limits && i-- > 0;) {
		const struct entry *e = &g->entries[i];
		int64_t age = s->began - MAX(e->changed, s->life->ages_from);

		if (!e->is_acked || e->is_deleted || e->ledger_id == id ||
		    !life_metadata(s->life, e->ledger_id, &m))
			continue;
		id = e->ledger_id;
		later += bytes;
		bytes = m.length;
		runs += e->run != run;
		run = e->run;
		if (m.state != BK_LEDGER_CLOSED)
			age = MIN(age, s->began + s->life->slept - e->added) -
			    g->keep_age;
		bk_ledger_meta_fini(&m);
		if (g->keep_age > 0 && age > g->keep_age + g->keep_age / 10)
			note(s, g->name, "exceeds its age limit with", id);
		if (g->keep_bytes > 0 && later >= g->keep_bytes)
			note(s, g->name, "exceeds its size limit with", id);
		if (g->keep_count > 0 && runs > g->keep_count)
			note(s, g->name, "exceeds its count limit with", id);
	}
}

/* Ledgers keep expiring, so those that were deleted late in the wait do not count. */
static bool
is_old_garbage(const struct survey *s, int64_t id)
{
	const struct life *l = s->life;

	for (const struct log *g = l->logs; g < l->logs + l->nlogs; g++)
		for (const struct entry *e = g->entries; e < g->entries + g->n;
		     e++)
			if (e->ledger_id == id)
				return (e->is_deleted &&
				    e->changed < s->began + 5 * MINUTE);
	return (false);
}

static void
survey_garbage(struct survey *s, const struct machine *b)
{
	struct bk_ledger_meta m;
	struct store_ledger state;
	int64_t *ids;
	size_t n;

	store_ledgers(b->store, &ids, &n);
	for (size_t i = 0; i < n; i++) {
		store_ledger(b->store, ids[i], &state);
		if (!life_metadata(s->life, ids[i], &m)) {
			if (is_old_garbage(s, ids[i]))
				note(s, b->name, "keeps the deleted", ids[i]);
			continue;
		}
		if (m.state != BK_LEDGER_CLOSED) {
			if (state.in_limbo &&
			    bk_fragment_has_bookie(&m,
				&m.fragments[m.nfragments - 1], b->name))
				note(s, b->name, "is in limbo for the open",
				    ids[i]);
		} else if (!bk_ledger_meta_needs_bookie(&m, b->name)) {
			/* Restored files keep such copies until the operator confirms. */
			if (state.last_entry >= 0 && b->identity == NULL)
				note(s, b->name, "keeps a surplus copy of",
				    ids[i]);
		} else if (state.in_limbo) {
			note(s, b->name, "is in limbo for", ids[i]);
		}
		bk_ledger_meta_fini(&m);
	}
	free(ids);
}

/* A question to one bookie's storage about the entries of one ledger. */
struct probe {
	struct survey *survey;
	const struct machine *bookie;
	const struct bk_ledger_meta *meta;
	int64_t id, last;
	bool is_done;
};

static bool
must_hold(const struct probe *p, int64_t entry_id)
{
	const struct bk_ledger_meta *m = p->meta;
	char *const *members =
	    m->fragments[bk_ledger_meta_find_fragment(m, entry_id)].bookies;

	for (int i = 0; i < m->write_quorum; i++)
		if (strcmp(members[(entry_id + i) % m->ensemble_size],
			p->bookie->name) == 0)
			return (true);
	return (false);
}

static void
on_list(void *arg, enum bk_status status, const struct bk_run *runs, size_t n)
{
	struct probe *p = arg;
	size_t at = 0;

	(void)status;
	for (int64_t e = 0; e <= p->last; e++) {
		while (at < n && runs[at].last < e)
			at++;
		if ((at == n || runs[at].first > e) && must_hold(p, e))
			note(p->survey, p->bookie->name, "lacks entries of",
			    p->id);
	}
	p->is_done = true;
}

static void
list(void *arg)
{
	struct probe *p = arg;

	store_list(p->bookie->store, p->id, on_list, p);
}

/* An open ledger needs all copies of the entries that are known as confirmed. */
static void
survey_copies(struct survey *s, int64_t id)
{
	struct life *l = s->life;
	struct store_ledger state;
	struct bk_ledger_meta m;
	int64_t last;

	if (s->work[0] != '\0' || !life_metadata(l, id, &m))
		return;
	last = m.last_entry;
	for (int i = 0; i < l->nbookies && m.state != BK_LEDGER_CLOSED; i++)
		if (l->machines[i].store != NULL) {
			store_ledger(l->machines[i].store, id, &state);
			last = MAX(last, state.lac);
		}
	for (int i = 0; i < l->nbookies; i++) {
		struct probe p = {s, &l->machines[i], &m, id, last, false};
		struct loop_task task = {.fn = list, .arg = &p};

		if (!bk_ledger_meta_needs_bookie(&m, p.bookie->name))
			continue;
		if (p.bookie->store == NULL) {
			note(s, p.bookie->name, "is lost but listed in", id);
			continue;
		}
		node_loop_post(l->programs[i].loop, &task);
		if (!sim_run(l->sim, &p.is_done, sim_now(l->sim) + LIFE_BOUND))
			abort();
	}
	bk_ledger_meta_fini(&m);
}

static bool
has_work(struct survey *s)
{
	const struct life *l = s->life;

	s->work[0] = '\0';
	survey_programs(s);
	for (int i = 0; i < l->nlogs && s->work[0] == '\0'; i++)
		survey_limits(s, &l->logs[i]);
	for (int i = 0; i < l->nbookies && s->work[0] == '\0'; i++)
		if (l->machines[i].store != NULL)
			survey_garbage(s, &l->machines[i]);
	for (const struct log *g = l->logs; g < l->logs + l->nlogs; g++)
		for (int i = 0; i < g->n; i++)
			if (g->entries[i].entry_id == 0)
				survey_copies(s, g->entries[i].ledger_id);
	if (s->work[0] == '\0')
		mem_walk(l->store, survey_node, s);
	return (s->work[0] != '\0');
}

/* Until its session expires, a destroyed bookie may still be chosen for new ledgers. The
 * loss of another disk would then take two of their copies at once. */
static bool
is_destroyed_bookie_registered(const struct life *l)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	struct bk_bytes data;

	for (int i = 0; i < l->nbookies; i++) {
		(void)snprintf(path, sizeof(path), "/ledgers/available/%s",
		    l->machines[i].name);
		if (l->machines[i].state == DESTROYED &&
		    mem_get(l->store, path, &data, &stat))
			return (true);
	}
	return (false);
}

/* The steps grow at first, to save processor time. They are short in the second
 * half, so that a failure is never due to postponed timers. */
void
life_settle(struct life *l)
{
	struct survey s = {.life = l, .began = sim_now(l->sim)};
	int64_t waited = 0;

	do {
		if (waited > LIFE_BOUND)
			life_fail(l, "progress: %s", s.work);
		life_pass(l,
		    waited > LIFE_BOUND / 2 ?
			20 * BK_SECOND :
			MIN(BK_SECOND + 30 * waited, 11 * MINUTE));
		waited = sim_now(l->sim) - s.began;
	} while (l->fault[0] == '\0' && has_work(&s));
	life_trace(l, "the cluster has settled after %" PRId64 " s",
	    waited / BK_SECOND);
	l->has_lost_disk = is_destroyed_bookie_registered(l);
}
