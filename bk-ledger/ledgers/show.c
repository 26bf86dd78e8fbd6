/*
 * show.c - "bk-ledger show": prints the metadata of a ledger or named log, one
 * property per line or as JSON.
 *
 * The last entry and length are shown only for a closed ledger, because only
 * the bookies know them while it is open.
 */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/ledger_size.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/common/ledger/ownership.h"
#include "bk-ledger/ledgers/map.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "config/opt/common.h"
#include "format/format.h"
#include "format/json.h"
#include "format/print/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>
#include <unistd.h>

static struct {
	bool json, map, terminal;
} opt;

/* Begin a line. A terminal gets aligned values, and other outputs get tabs. */
static void
print_name(const char *name)
{
	(void)printf(opt.terminal ? "%-12s" : "%s\t", name);
}

static void
put_name(struct bk_buf *lines, const char *name)
{
	xbuf_printf(lines, opt.terminal ? "%-12s" : "%s\t", name);
}

static void
print_text(const char *name, const char *value)
{
	print_name(name);
	bk_print_printable(stdout, value, "\n");
}

static void
print_number(const char *name, int64_t value)
{
	print_name(name);
	(void)printf("%" PRId64 "\n", value);
}

static void
print_quorum(int ensemble, int write, int ack)
{
	print_name("quorum");
	(void)printf("%d/%d/%d\n", ensemble, write, ack);
}

/* Print a size or count, or a time in milliseconds. A terminal gets the value
 * with its unit, and the word `zero` for 0. Other outputs get a plain number,
 * which for a time is in seconds. */
static void
print_amount(const char *name, enum bk_opt_kind kind, int64_t n,
    const char *zero)
{
	char text[32];

	if (opt.terminal && n == 0) {
		print_text(name, zero);
	} else if (!opt.terminal || kind == BK_OPT_INT) {
		print_number(name, kind == BK_OPT_TIME ? n / 1000 : n);
	} else {
		if (kind == BK_OPT_TIME)
			bk_print_time(text, sizeof(text),
			    MIN(n, INT64_MAX / BK_MS) * BK_MS);
		else
			bk_print_size(text, sizeof(text), n);
		print_text(name, text);
	}
}

/* Format the entry range of fragment i: "0-99", "100-" if open, or "none". */
static void
segment_range(const struct bk_ledger_meta *m, size_t i, char out[48])
{
	int64_t first = m->fragments[i].first_entry, last = -1;

	if (i + 1 < m->nfragments)
		last = m->fragments[i + 1].first_entry - 1;
	else if (m->state == BK_LEDGER_CLOSED)
		last = m->last_entry;
	else {
		(void)snprintf(out, 48, "%" PRId64 "-", first);
		return;
	}
	if (last < first)
		(void)snprintf(out, 48, "none");
	else
		(void)snprintf(out, 48, "%" PRId64 "-%" PRId64, first, last);
}

static void
print_segments(const struct bk_ledger_meta *m)
{
	struct bk_buf lines = {0};
	char range[48];

	for (size_t i = 0; i < m->nfragments; i++) {
		segment_range(m, i, range);
		put_name(&lines, "segment");
		bk_table_put(&lines, range, '\t');
		for (int k = 0; k < m->ensemble_size; k++)
			bk_table_put(&lines, m->fragments[i].bookies[k],
			    k + 1 < m->ensemble_size ? ',' : '\n');
	}
	bk_table_print(&lines);
	bk_buf_fini(&lines);
}

/* Print custom metadata: UTF-8 values as quoted strings, others in base64. */
static void
print_custom(const struct bk_ledger_meta *m)
{
	struct bk_buf lines = {0};

	for (size_t i = 0; i < m->ncustom; i++) {
		struct bk_bytes v = {m->custom[i].value, m->custom[i].len};

		put_name(&lines, "property");
		bk_table_put(&lines, m->custom[i].key, '\t');
		if (bk_utf8_valid(v))
			xcheck(bk_json_string(&lines, v));
		else
			xcheck(bk_put_base64(&lines, v));
		xbuf_put_u8(&lines, '\n');
	}
	bk_table_print(&lines);
	bk_buf_fini(&lines);
}

static void
print_ledger(int64_t id, const struct bk_ledger_meta *m, int32_t version,
    const char *name)
{
	struct ledger_ending end = ledger_ending_of(m);
	char text[BK_LOCAL_TIME];

	print_number("ledger", id);
	print_text("state", end.state);
	if (end.is_finished) {
		print_number("last", end.last_entry);
		print_number("length", end.length);
	}
	if (name != NULL)
		print_text("name", name);
	print_quorum(m->ensemble_size, m->write_quorum, m->ack_quorum);
	print_text("digest", bk_digest_name(m->digest));
	print_text("password",
	    m->has_password && m->password_len > 0 ? "yes" : "no");
	if (m->has_ctime) {
		if (opt.terminal)
			bk_local_time(m->ctime_ms, false, text);
		else
			rows_time(m->ctime_ms, text);
		print_text("created", text);
	}
	print_number("format", m->format);
	print_number("version", version);
	print_segments(m);
	print_custom(m);
}

static void
json_segments(struct bk_json *j, const struct bk_ledger_meta *m)
{
	bk_json_open(j, "segments", '[');
	for (size_t i = 0; i < m->nfragments; i++) {
		bk_json_open(j, NULL, '{');
		bk_json_int(j, "first", m->fragments[i].first_entry);
		bk_json_open(j, "bookies", '[');
		for (int k = 0; k < m->ensemble_size; k++)
			bk_json_text(j, NULL, m->fragments[i].bookies[k]);
		bk_json_close(j, ']');
		bk_json_close(j, '}');
	}
	bk_json_close(j, ']');
}

/* Print custom metadata as the JSON member `name`: the UTF-8 values if
 * `is_text` is true, and otherwise the binary values. Print nothing if there
 * are none. */
static void
json_custom(struct bk_json *j, const struct bk_ledger_meta *m, const char *name,
    bool is_text)
{
	size_t n = 0;

	for (size_t i = 0; i < m->ncustom; i++) {
		struct bk_bytes value = {m->custom[i].value, m->custom[i].len};

		if (bk_utf8_valid(value) != is_text)
			continue;
		if (n++ == 0)
			bk_json_open(j, name, '{');
		bk_json_key(j, m->custom[i].key);
		if (is_text)
			xcheck(bk_json_string(j->out, value));
		else
			xcheck(bk_json_base64(j->out, value));
	}
	if (n > 0)
		bk_json_close(j, '}');
}

static void
json_ledger(int64_t id, const struct bk_ledger_meta *m, int32_t version,
    const char *name)
{
	struct ledger_ending end = ledger_ending_of(m);
	char text[ROWS_TIME];
	struct bk_buf out = {0};
	struct bk_json j = bk_json_begin(&out);

	bk_json_int(&j, "ledger", id);
	bk_json_text(&j, "state", end.state);
	if (end.is_finished) {
		bk_json_int(&j, "last", end.last_entry);
		bk_json_int(&j, "length", end.length);
	}
	if (name != NULL)
		bk_json_text(&j, "name", name);
	bk_json_int(&j, "ensemble", m->ensemble_size);
	bk_json_int(&j, "write", m->write_quorum);
	bk_json_int(&j, "ack", m->ack_quorum);
	bk_json_text(&j, "digest", bk_digest_name(m->digest));
	bk_json_bool(&j, "password", m->has_password && m->password_len > 0);
	if (m->has_ctime) {
		rows_time(m->ctime_ms, text);
		bk_json_text(&j, "created", text);
		bk_json_int(&j, "ts", m->ctime_ms);
	}
	bk_json_int(&j, "format", m->format);
	bk_json_int(&j, "version", version);
	json_segments(&j, m);
	json_custom(&j, m, "properties", true);
	json_custom(&j, m, "properties_b64", false);
	xcheck(bk_json_print(&j));
}

static int
show_ledger(struct bk_runtime *s, int64_t id)
{
	struct bk_ledger_meta m;
	enum bk_status status;
	const char *name;
	int32_t version;
	int code = EX_OK;

	if ((status = ledger_read(s, id, &m, &version)) != BK_OK)
		return (bk_runtime_fail(status, "ledger %lld", (long long)id));
	name = bk_ledger_chain_id(&m) < 0 ?
	    NULL :
	    ownership_chain_name(s, bk_ledger_chain_id(&m));
	if (name == NULL && bk_ledger_chain_id(&m) >= 0)
		code = ownership_report_names(code);
	if (opt.json)
		json_ledger(id, &m, version, name);
	else
		print_ledger(id, &m, version, name);
	bk_ledger_meta_fini(&m);
	return (code);
}

static void
print_named_log(struct bk_runtime *s, const char *name,
    const struct bk_chain *c, const struct bk_named_log_ledger *ledgers,
    size_t n)
{
	char lock_owner[LOCK_OWNER_TEXT];
	struct bk_buf lines = {0};
	size_t i;

	print_text("name", name);
	print_number("chain", c->id);
	print_text("state", named_log_state(c));
	if (c->lock_owner[0] != '\0') {
		named_log_lock_owner(s, c, lock_owner);
		print_text("holder", lock_owner);
	}
	if (c->ensemble_size > 0)
		print_quorum(c->ensemble_size, c->write_quorum, c->ack_quorum);
	print_amount("roll-size", BK_OPT_SIZE, c->roll_bytes, "automatic");
	print_amount("roll-time", BK_OPT_TIME, c->roll_age_ms, "automatic");
	print_amount("keep-size", BK_OPT_SIZE, c->keep_bytes, "none");
	print_amount("keep-time", BK_OPT_TIME, c->keep_age_ms, "none");
	print_amount("keep-count", BK_OPT_INT, c->keep_count, "none");
	for (i = 0; i < n; i++) {
		put_name(&lines, "ledger");
		xbuf_printf(&lines, "%" PRIu64 "\t%" PRId64 "\n",
		    ledgers[i].position, ledgers[i].ledger_id);
	}
	bk_table_print(&lines);
	bk_buf_fini(&lines);
}

static void
json_named_log(const char *name, const struct bk_chain *c,
    const struct bk_named_log_ledger *ledgers, size_t n)
{
	struct bk_buf out = {0};
	struct bk_json j = bk_json_begin(&out);

	bk_json_text(&j, "name", name);
	bk_json_int(&j, "chain", c->id);
	bk_json_text(&j, "state", named_log_state(c));
	bk_json_text(&j, "holder", c->lock_owner);
	bk_json_int(&j, "ensemble", c->ensemble_size);
	bk_json_int(&j, "write", c->write_quorum);
	bk_json_int(&j, "ack", c->ack_quorum);
	bk_json_int(&j, "roll_size", c->roll_bytes);
	bk_json_int(&j, "roll_time_ms", c->roll_age_ms);
	bk_json_int(&j, "keep_size", c->keep_bytes);
	bk_json_int(&j, "keep_time_ms", c->keep_age_ms);
	bk_json_int(&j, "keep_count", c->keep_count);
	bk_json_uint(&j, "first", c->first);
	bk_json_open(&j, "ledgers", '[');
	for (size_t i = 0; i < n; i++)
		bk_json_int(&j, NULL, ledgers[i].ledger_id);
	bk_json_close(&j, ']');
	xcheck(bk_json_print(&j));
}

static int
show_named_log(struct bk_runtime *s, const char *name)
{
	struct bk_named_log_ledger *ledgers;
	struct bk_chain chain;
	enum bk_status status;
	size_t n;

	if ((status = named_log_chain(s, name, &chain)) != BK_OK ||
	    (status = named_log_ledgers(s, name, &ledgers, &n)) != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	if (opt.json)
		json_named_log(name, &chain, ledgers, n);
	else
		print_named_log(s, name, &chain, ledgers, n);
	free(ledgers);
	return (EX_OK);
}

int
command_show(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger show numbers", "bk-ledger show -J numbers | jq .ledgers",
	    "bk-ledger show $(bk-ledger list -o '%l\\n' numbers)", NULL};
	struct bk_opt opts[] = {
	    {'J', "json", BK_OPT_FLAG, .value = &opt.json,
		.help = "print one JSON object per line"},
	    {0, "map", BK_OPT_FLAG, .value = &opt.map,
		.help = "draw a map of the stored and missing replicas"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "show",
	    .usage = "[-J | --map] LEDGER|NAME...",
	    .purpose = "show the metadata of ledgers or named logs",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status = EX_OK, code;
	struct bk_runtime *s;

	if (i == argc)
		bk_usage("missing ledger id or log name");
	if (opt.json && opt.map)
		bk_usage("use only one of -J and --map");
	opt.terminal = isatty(STDOUT_FILENO);
	s = require_cluster(opt.map ? NEED_ANY_BOOKIE : NEED_STORE, argc - i,
	    argv + i);
	for (; i < argc; i++) {
		struct bk_operand t = bk_operand_require(argv[i]);

		code = opt.map ? map_show(s, &t) :
		    t.is_name  ? show_named_log(s, t.text) :
				 show_ledger(s, t.ledger_id);
		status = code != EX_OK ? code : status;
	}
	return (status);
}
