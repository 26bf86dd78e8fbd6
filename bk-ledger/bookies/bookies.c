/* bookies.c - "bk-ledger bookies": lists the bookies and their status. */
#include "bk-ledger/common/bookie/bookie_speed.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"

#include "bk-ledger/common/command/rows.h"
#include "config/opt/common.h"
#include "format/print/bar.h"

#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static struct {
	struct rows_style style;
} opt;

/* A table on a terminal also shows the two times and, in the last column, a usage bar. */
static struct rows *
open_rows(bool table)
{
	static struct rows_column columns[] = {
	    {'i', "bookie", false, false},
	    {'s', "state", false, false},
	    {'m', "mode", false, false},
	    {'f', "free", true, false},
	    {'T', "total", true, true},
	    {'a', "address", false, true},
	    {'p', "pid", false, true},
	    {'v', "version", false, true},
	    {'r', "response_ms", false, true},
	    {'d', "disk_ms", false, true},
	    {'u', "used", false, false},
	};
	size_t n = sizeof(columns) / sizeof(*columns);

	for (size_t i = 0; i < n; i++)
		if (columns[i].letter == 'r' || columns[i].letter == 'd')
			columns[i].hidden = !table;
	return (rows_open(columns, table ? n : n - 1, &opt.style));
}

static void
put_bookie(struct rows *o, const struct bookie_item *b, bool with_bar)
{
	char bar[BK_BAR_SIZE];

	rows_text(o, 'i', b->id);
	rows_text(o, 's', bookie_state(b));
	rows_text(o, 'm',
	    !b->registered  ? "" :
		b->writable ? "writable" :
			      "read-only");
	if (b->free >= 0)
		rows_int(o, 'f', b->free);
	if (b->total >= 0)
		rows_int(o, 'T', b->total);
	rows_text(o, 'a', b->address);
	if (b->pid > 0)
		rows_int(o, 'p', b->pid);
	if (b->version[0] != '\0')
		rows_text(o, 'v', b->version);
	if (b->times[BOOKIE_RESPONSE] > 0)
		rows_int(o, 'r', bookie_time_ms(b->times[BOOKIE_RESPONSE]));
	if (bookie_disk_time(b) > 0)
		rows_int(o, 'd', bookie_time_ms(bookie_disk_time(b)));
	if (with_bar && b->total > 0 && b->free >= 0) {
		bk_bar(b->usable - b->free, b->usable, bar);
		rows_text(o, 'u', bar);
	}
	rows_emit(o);
}

static bool
is_selected(const char *id, char **names, int n)
{
	int i;

	for (i = 0; i < n; i++)
		if (strcmp(id, names[i]) == 0)
			return (true);
	return (n == 0);
}

static int
list_bookies(struct bk_runtime *s, char **names, int n)
{
	struct bookie_list l;
	enum bk_status got = bookie_list_read(s, &l);
	struct rows *o;
	bool table = rows_is_table(&opt.style);
	int i, status = EX_OK;
	size_t k;

	if (got != BK_OK)
		return (bk_runtime_fail(got, "cannot list the bookies"));
	o = open_rows(table);
	if ((rows_prints(o, 'r') || rows_prints(o, 'd')) &&
	    (got = bookie_speed_measure(s->env, &l)) != BK_OK)
		status = bk_runtime_fail(got, "cannot time the bookies");
	for (k = 0; k < l.n; k++)
		if (is_selected(l.item[k].id, names, n))
			put_bookie(o, &l.item[k], table);
	for (i = 0; i < n; i++)
		if (bookie_list_find(&l, names[i]) == NULL)
			status = bookie_report_unknown(names[i]);
	bookie_list_fini(&l);
	return (rows_close(o, status));
}

int
command_bookies(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger bookies --human",
	    "bk-ledger bookies -J | jq -r .address",
	    "kill $(bk-ledger bookies -o '%p\\n' b2)", NULL};
	struct bk_opt opts[] = {
	    ROWS_OPTS(opt.style),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "bookies",
	    .usage = "[OPTION...] [BOOKIE...]",
	    .purpose = "list bookies and their status, one per line",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv);
	struct bk_runtime *s =
	    require_cluster(NEED_REGISTRY, argc - i, argv + i);

	return (list_bookies(s, argv + i, argc - i));
}
