/*
 * map.c - draws the replica map for "bk-ledger show --map".
 *
 * The map has one row per bookie and one column per range of entries:
 *
 *   numbers: 200000 entries in 2 ledgers, 2 copies of each
 *   b1      ########################
 *   b2      !!!!!!!!!!!!####################
 *   b3                  ####################
 *   copies  111111111111222222222222
 *           0                  199999
 *
 * '#' means that the bookie has its replicas in that range, and '!' that some
 * are missing, as found by a replica check. The "copies" row gives the lowest
 * replica count of any entry in the range.
 */
#include "bk-ledger/ledgers/map.h"

#include "base/xalloc.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/ledger_size.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/repair/check/replica_check.h"

#include "client/ledger/possible_size.h"
#include "env/fiber.h"
#include "meta/ledger/tree.h"
#include "tool/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WIDTH 79
#define LABEL_MAX 24
#define CELL_STORED '#'
#define CELL_MISSING '!'
#define CELL_UNKNOWN '?'

/* One ledger of the map: the result of its replica check, and the total number
 * of entries in the ledgers before it. */
struct part {
	struct check_result *checked;
	int64_t before;
};

struct row {
	const char *bookie;
	char cells[WIDTH + 1];
};

struct map {
	const struct bk_operand *target;
	struct part *parts;
	size_t nparts;
	int64_t entries;
	/* Widths, in characters, of a row's label and of the rest of the
	 * row. */
	int label, width;
	struct row *rows;
	size_t nrows;
	int copies[WIDTH];   /* Lowest replica count per column, or -1. */
	bool unknown[WIDTH]; /* A bookie of the column did not respond. */
	bool lacks, has_unknown;
	int code; /* The exit status for the ledgers that the map omits. */
};

/* Check the replicas of one ledger, and append the result to m->parts. */
static enum bk_status
check_ledger(struct bk_runtime *s, struct map *m, int64_t ledger_id)
{
	const struct replica_check_options options = {
	    .confirms_existence = true};
	struct check_result *found;
	enum bk_status status =
	    replica_check_run(&s->client, ledger_id, &options, &found);

	if (status != BK_OK)
		return (status);
	if (found->lac >= BK_LEDGER_SIZE_MAX - m->entries) {
		check_result_free(found);
		m->code = ledger_size_report_false(NULL, ledger_id);
		return (BK_OK);
	}
	m->parts[m->nparts++] = (struct part){found, m->entries};
	m->entries += found->lac + 1;
	return (BK_OK);
}

static enum bk_status
check_ledgers(struct bk_runtime *s, struct map *m, const int64_t *ids, size_t n)
{
	struct bk_progress_state now = {.total = n};
	const struct bk_progress_work work = {
	    .target = m->target->text,
	    .what = "ledgers checked",
	    .look = bk_progress_copy,
	    .arg = &now,
	};
	struct bk_progress *progress =
	    xnonnull(bk_progress_new(s->loop, &work));
	enum bk_status status = BK_OK;

	m->parts = xcalloc(n + 1, sizeof(*m->parts));
	for (size_t i = 0; i < n && status == BK_OK; now.n = ++i) {
		status = check_ledger(s, m, ids[i]);
		if (!m->target->is_name || status == BK_ECANCELED ||
		    bk_response_lost(status))
			continue;
		/* Truncation may have deleted the ledger since it was listed. */
		if (status != BK_OK && status != BK_ENOLEDGER)
			m->code = bk_runtime_fail(status,
			    "%s: the map omits ledger %" PRId64,
			    m->target->text, ids[i]);
		status = BK_OK;
	}
	bk_progress_free(progress);
	return (status);
}

static enum bk_status
check_named_log(struct bk_runtime *s, struct map *m)
{
	int64_t *ids;
	size_t n;
	enum bk_status status =
	    named_log_ledger_ids(s, m->target->text, &ids, &n);

	if (status == BK_OK)
		status = check_ledgers(s, m, ids, n);
	free(ids);
	return (status);
}

static int
by_bookie(const void *a, const void *b)
{
	return (strcmp(((const struct row *)a)->bookie,
	    ((const struct row *)b)->bookie));
}

static struct row *
find_row(const struct map *m, const char *bookie)
{
	for (size_t i = 0; i < m->nrows; i++)
		if (strcmp(m->rows[i].bookie, bookie) == 0)
			return (&m->rows[i]);
	return (NULL);
}

/* Create one row for each bookie in any ensemble, sorted by id. */
static void
make_rows(struct map *m)
{
	size_t all = 0;

	for (size_t i = 0; i < m->nparts; i++)
		all += m->parts[i].checked->meta.nfragments *
		    (size_t)m->parts[i].checked->meta.ensemble_size;
	m->rows = xcalloc(all + 1, sizeof(*m->rows));
	for (size_t i = 0; i < m->nparts; i++) {
		const struct bk_ledger_meta *l = &m->parts[i].checked->meta;

		for (size_t s = 0; s < l->nfragments; s++)
			for (int p = 0; p < l->ensemble_size; p++) {
				const char *id = l->fragments[s].bookies[p];

				if (find_row(m, id) == NULL)
					m->rows[m->nrows++].bookie = id;
			}
	}
	qsort(m->rows, m->nrows, sizeof(*m->rows), by_bookie);
}

static void
measure(struct map *m)
{
	int len;

	m->label = (int)strlen("copies");
	for (size_t i = 0; i < m->nrows; i++) {
		len = (int)strlen(m->rows[i].bookie);
		if (len > m->label)
			m->label = len < LABEL_MAX ? len : LABEL_MAX;
		memset(m->rows[i].cells, ' ', WIDTH);
	}
	m->width = WIDTH - m->label - 2;
	if (m->entries < m->width)
		m->width = (int)m->entries;
	memset(m->copies, 0xff, sizeof(m->copies));
}

/* Return the check's findings for a fragment, or NULL if it is healthy. */
static const struct fragment *
fault_of(const struct check_result *c, size_t fragment_index)
{
	for (size_t i = 0; i < c->nfragments; i++)
		if (c->fragments[i].fragment_index == fragment_index)
			return (&c->fragments[i]);
	return (NULL);
}

static bool
lacks_range(const struct member_check *k, int64_t first, int64_t last)
{
	int64_t next;

	if (k->fault <= FAULT_MISPLACED)
		return (false);
	next = bk_runs_next(&k->missing, first);
	return (
	    k->all || k->missing.set.n == 0 || (next != -1 && next <= last));
}

/* Draw the entries `first` to `last` of a fragment in one column of the map.
 * Each bookie's cell shows whether it has or lacks its replicas of those
 * entries. */
static void
draw_cell(struct map *m, const struct check_result *c, size_t fragment_index,
    int column, int64_t first, int64_t last)
{
	const struct fragment *f = fault_of(c, fragment_index);
	int copies = c->quorum.write_quorum;

	for (int p = 0; p < c->meta.ensemble_size; p++) {
		char *cell =
		    &find_row(m, c->meta.fragments[fragment_index].bookies[p])
			 ->cells[column];

		if (f != NULL && f->members[p].fault == FAULT_UNRESPONSIVE) {
			if (*cell != CELL_MISSING)
				*cell = CELL_UNKNOWN;
			m->unknown[column] = m->has_unknown = true;
		} else if (f != NULL &&
		    lacks_range(&f->members[p], first, last)) {
			*cell = CELL_MISSING;
			copies = fragment_min_replicas(c, f);
			m->lacks = true;
		} else if (*cell == ' ') {
			*cell = CELL_STORED;
		}
	}
	if (m->copies[column] == -1 || copies < m->copies[column])
		m->copies[column] = copies;
}

/* Return the index of the first entry that a column of the map covers. Entries
 * are numbered consecutively across all ledgers. */
static int64_t
column_start(const struct map *m, int column)
{
	return ((int64_t)((double)m->entries * column / m->width));
}

static void
draw_part(struct map *m, const struct part *part)
{
	const struct check_result *c = part->checked;
	const struct bk_ledger_meta *l = &c->meta;

	for (size_t s = 0; s < l->nfragments; s++) {
		int64_t first = l->fragments[s].first_entry;
		int64_t last = s + 1 < l->nfragments ?
		    l->fragments[s + 1].first_entry - 1 :
		    c->lac;

		for (int i = 0; i < m->width; i++) {
			int64_t from = column_start(m, i) - part->before,
				to = column_start(m, i + 1) - part->before - 1;

			if (from < first)
				from = first;
			if (to > last)
				to = last;
			if (from <= to)
				draw_cell(m, c, s, i, from, to);
		}
	}
}

/* Print a row label. A long label is cut at the front, so that the port number
 * of a bookie id stays visible. */
static void
put_label(const struct map *m, const char *text)
{
	size_t len = strlen(text);

	if (len > LABEL_MAX)
		text += len - LABEL_MAX;
	(void)printf("%-*s  ", m->label, text);
}

static void
print(const struct map *m)
{
	char end[24];
	int len;

	for (size_t i = 0; i < m->nrows; i++) {
		const char *cells = m->rows[i].cells;

		for (len = m->width; len > 0 && cells[len - 1] == ' '; len--)
			;
		put_label(m, m->rows[i].bookie);
		(void)printf("%.*s\n", len, cells);
	}
	put_label(m, "copies");
	for (int i = 0; i < m->width; i++)
		if (m->unknown[i])
			(void)putchar(CELL_UNKNOWN);
		else
			(void)putchar(
			    m->copies[i] > 9 ? '+' : '0' + m->copies[i]);
	(void)putchar('\n');
	len = snprintf(end, sizeof(end), "%" PRId64, m->entries - 1);
	put_label(m, "");
	(void)printf("0%*s\n", m->width > len + 1 ? m->width - 1 : len + 1,
	    m->entries > 1 ? end : "");
	if (m->has_unknown)
		(void)printf("%c unknown, because a bookie did not respond\n",
		    CELL_UNKNOWN);
	if (m->lacks)
		(void)printf("%c lacks entries; mend: bk-ledger replicate %s\n",
		    CELL_MISSING, m->target->text);
}

static void
draw(struct map *m)
{
	int copies =
	    m->nparts > 0 ? m->parts[0].checked->quorum.write_quorum : 0;

	(void)printf("%s: %" PRId64 " entries in %zu %s", m->target->text,
	    m->entries, m->nparts, m->nparts == 1 ? "ledger" : "ledgers");
	(void)printf(m->entries > 0 ? ", %d copies of each\n" : "\n", copies);
	if (m->entries == 0)
		return;
	make_rows(m);
	measure(m);
	for (size_t i = 0; i < m->nparts; i++)
		draw_part(m, &m->parts[i]);
	print(m);
}

int
map_show(struct bk_runtime *s, const struct bk_operand *t)
{
	struct map m = {.target = t};
	enum bk_status status = t->is_name ?
	    check_named_log(s, &m) :
	    check_ledgers(s, &m, &t->ledger_id, 1);

	if (status == BK_OK)
		draw(&m);
	for (size_t i = 0; i < m.nparts; i++)
		check_result_free(m.parts[i].checked);
	free(m.parts);
	free(m.rows);
	if (status == BK_OK)
		return (m.code);
	return (
	    bk_runtime_fail(status, t->is_name ? "%s" : "ledger %s", t->text));
}
