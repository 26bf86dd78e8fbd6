/* logs.c - "bk-ledger logs": lists the named logs with what they hold. */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/ledgers/contents.h"
#include "bk-ledger/ledgers/index_usage.h"

#include "base/saturate.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "config/opt/common.h"
#include "connect/private_logs.h"
#include "format/format.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

#define WIDTH 32 /* Logs that are examined at once. */

static struct rows_style style = {.dispensable = "fIiherlL"};
static struct bk_opt_list match;

static struct rows_column columns[] = {
    {'n', "name", false, false},
    {'e', "entries", false, false},
    {'L', "size", true, false},
    {'f', "first", false, false},
    {'l', "last", false, false},
    {'r', "retention", false, false},
    {'h', "writer", false, false},
    {'S', "state", false, true},
    {'N', "ledgers", false, true},
    {'F', "first_ts", false, true},
    {'T', "last_ts", false, true},
    {'a', "keep_time_ms", false, true},
    {'s', "keep_size", true, true},
    {'c', "keep_count", false, true},
    {'i', "indexed", true, true},
    {'I', "index_size", true, true},
};

#define NCOLUMNS (sizeof(columns) / sizeof(*columns))

struct log {
	struct bk_runtime *s;
	const char *name;
	enum contents_detail detail;
	enum bk_status status;
	struct log_contents contents;
	struct index_usage index;
	int64_t first_ms, last_ms;
	char writer[LOCK_OWNER_TEXT];
};

static enum bk_status
read_log(void *logs, size_t i)
{
	struct log *l = (struct log *)logs + i;

	l->status = contents_read(l->s, l->name, l->detail, &l->contents);
	if (l->status == BK_OK &&
	    (l->status = index_usage_read(l->s, &l->contents, &l->index)) ==
		BK_OK)
		named_log_lock_owner(l->s, &l->contents.chain, l->writer);
	return (BK_OK);
}

static enum bk_status
measure_log(void *logs, size_t i)
{
	struct log *l = (struct log *)logs + i;

	if (l->status == BK_OK) {
		contents_measure(l->s, &l->contents, false);
		contents_times(l->s, &l->contents, &l->first_ms, &l->last_ms);
	}
	return (BK_OK);
}

static void
put_time(struct rows *o, char letter, char ms_letter, int64_t ms)
{
	char text[MAX(BK_LOCAL_TIME, ROWS_TIME)];

	if (ms == BK_TIME_UNKNOWN)
		return;
	if (rows_is_table(&style)) {
		/* To save space, omit the seconds and the time zone. */
		bk_local_time(ms, false, text);
		text[strlen("2009-02-14")] = ' ';
		text[strlen("2009-02-14 00:31")] = '\0';
	} else {
		rows_time(ms, text);
	}
	rows_text(o, letter, text);
	rows_int(o, ms_letter, ms);
}

static void
put_retention(struct rows *o, const struct bk_chain *c)
{
	char age[32] = "", size[32] = "", count[32] = "", text[128];

	if (c->keep_age_ms > 0)
		bk_print_time(age, sizeof(age),
		    MIN(c->keep_age_ms, INT64_MAX / BK_MS) * BK_MS);
	if (c->keep_bytes > 0)
		bk_print_size(size, sizeof(size), c->keep_bytes);
	if (c->keep_count > 0)
		(void)snprintf(count, sizeof(count), "%" PRId64, c->keep_count);
	(void)snprintf(text, sizeof(text), "%s%s%s%s%s%s",
	    *age != '\0' ? ",time=" : "", age, *size != '\0' ? ",size=" : "",
	    size, *count != '\0' ? ",count=" : "", count);
	rows_text(o, 'r', *text != '\0' ? text + 1 : "none");
	rows_int(o, 'a', c->keep_age_ms);
	rows_int(o, 's', c->keep_bytes);
	rows_int(o, 'c', c->keep_count);
}

/* Print the row of a log, and return an exit status. */
static int
put_log(struct rows *o, const struct log *l)
{
	const struct log_contents *c = &l->contents;
	int64_t entries = 0, length = 0;
	int code = EX_OK;

	for (const struct log_part *p = c->parts; p < c->parts + c->n; p++) {
		if (p->status == BK_OK && p->size.is_false) {
			code = ledger_size_report_false(l->name,
			    p->ledger.ledger_id);
		} else if (p->status == BK_OK) {
			bk_add_saturated(&entries, p->size.entries);
			bk_add_saturated(&length, p->size.length);
		} else if (p->status != BK_ENOLEDGER &&
		    (p->status != BK_ENOENTRY || p->size.is_open)) {
			code = bk_runtime_fail(p->status,
			    "%s: the figures omit ledger %" PRId64, l->name,
			    p->ledger.ledger_id);
		}
	}
	rows_text(o, 'n', l->name);
	rows_int(o, 'e', entries);
	rows_int(o, 'L', length);
	put_time(o, 'f', 'F', l->first_ms);
	put_time(o, 'l', 'T', l->last_ms);
	put_retention(o, &c->chain);
	if (l->writer[0] != '\0')
		rows_text(o, 'h', l->writer);
	rows_text(o, 'S', named_log_state(&c->chain));
	rows_int(o, 'N', (int64_t)c->n);
	rows_int(o, 'i', l->index.indexed);
	rows_int(o, 'I', l->index.size);
	rows_emit(o);
	return (code);
}

static enum bk_status
examine(struct bk_runtime *s, struct log *logs, size_t n)
{
	enum bk_status status = bk_fiber_each(s->env, n, WIDTH, read_log, logs);
	bool need_bookies = false;

	if (status != BK_OK)
		return (status);
	for (size_t i = 0; i < n; i++)
		need_bookies |= contents_need_bookies(&logs[i].contents);
	if (need_bookies)
		start_local_bookies(s);
	return (bk_fiber_each(s->env, n, WIDTH, measure_log, logs));
}

/* A table gets the columns of the index if a log has one. The columns that scripts
 * read stay the same. */
static void
reveal_index_columns(const struct log *logs, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (logs[i].index.size > 0 && rows_is_table(&style))
			columns[NCOLUMNS - 2].hidden =
			    columns[NCOLUMNS - 1].hidden = false;
}

/* Return what the printed columns need to know about a log's ledgers. */
static enum contents_detail
needed_detail(const struct rows *o)
{
	if (rows_prints(o, 'i') || rows_is_table(&style))
		return (CONTENTS_INDEXED);
	for (const char *letter = "eLflFT"; *letter != '\0'; letter++)
		if (rows_prints(o, *letter))
			return (CONTENTS_TOTALS);
	return (CONTENTS_LIST);
}

/* The first `ngiven` names are operands. The others come from the metadata store. */
static int
list_logs(struct bk_runtime *s, const char *const *names, size_t n,
    size_t ngiven)
{
	struct log *logs = xcalloc(n + 1, sizeof(*logs));
	int code = EX_OK, one;
	enum bk_status status;
	struct rows *o;

	o = rows_open(columns, NCOLUMNS, &style);
	for (size_t i = 0; i < n; i++)
		logs[i] = (struct log){.s = s,
		    .name = names[i],
		    .detail = needed_detail(o)};
	if ((status = examine(s, logs, n)) != BK_OK)
		code = bk_runtime_fail(status, "cannot examine the named logs");
	reveal_index_columns(logs, n);
	for (struct log *l = logs; l < logs + n; l++) {
		if (status == BK_OK) {
			one = l->status == BK_OK ?
			    put_log(o, l) :
			    operand_report_listing(l->name, l->status,
				l >= logs + ngiven);
			code = one != EX_OK ? one : code;
		}
		contents_fini(&l->contents);
	}
	free(logs);
	return (rows_close(o, code));
}

int
command_logs(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger logs", "bk-ledger logs -J numbers | jq .entries",
	    "bk-ledger logs -o '%L %n\\n' | sort -n", NULL};
	struct bk_opt opts[] = {MATCH_OPT(match), ROWS_OPTS(style),
	    BK_COMMON_OPTS, BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "logs",
	    .usage = "[OPTION...] [NAME...]",
	    .purpose = "list named logs with their entries, size, times, "
		       "retention and writer",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), code;
	enum bk_status status;
	struct bk_runtime *s;
	struct operands list = {0};
	struct bk_node names;

	operand_require_names(argv + i, argc - i);
	operand_check_patterns(&match);
	s = match.n > 0 ? connect_cluster(NEED_REGISTRY) :
			  require_cluster(NEED_REGISTRY, argc - i, argv + i);
	if (i < argc || match.n > 0) {
		if ((code = operands_select(&list, s, argv + i, argc - i,
			 &match)) == EX_OK)
			code = list_logs(s, (const char *const *)list.texts,
			    list.n, (size_t)(argc - i));
		operands_fini(&list);
		return (code);
	}
	if ((status = bk_named_logs_list(&s->client, &names)) != BK_OK)
		return (bk_runtime_fail(status, "cannot list the named logs"));
	if (rows_is_table(&style) && bk_private_logs_are_hidden())
		bk_private_logs_report(s);
	code = list_logs(s, names.children, names.nchildren, 0);
	bk_node_fini(&names);
	return (code);
}
