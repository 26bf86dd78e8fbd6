/* operand.c - parses and checks operands that are a ledger id or a log name. */
#include "connect/operand.h"

#include "base/log/log.h"
#include "client/name/named_log.h"
#include "client/name/retention/log_remains.h"
#include "config/opt/opt.h"
#include "connect/overlap.h"
#include "meta/store/undecodable.h"

#include <ctype.h>
#include <sysexits.h>

bool
bk_operand_parse(const char *text, struct bk_operand *t)
{
	*t = (struct bk_operand){.text = text};
	if (isdigit((unsigned char)text[0]) &&
	    bk_parse_int(text, 0, INT64_MAX, &t->ledger_id) == 0)
		return (true);
	t->is_name = true;
	return (bk_named_log_valid(text));
}

struct bk_operand
bk_operand_require(const char *text)
{
	static bool warned;
	struct bk_operand t;

	/* Such a name stays valid, because a log may already have it. */
	if (!warned)
		warned = bk_opt_warn_invisible("operand", text);
	if (!bk_operand_parse(text, &t))
		bk_usage(
		    "'%s' is not a valid ledger id or log name; a name "
		    "consists of letters, digits, '.', '_' and '-', does not "
		    "begin with '.' or '-', and has at most %d bytes",
		    text, BK_NAME_MAX);
	return (t);
}

static enum bk_status
look_up(struct bk_runtime *s, const struct bk_operand *t)
{
	struct bk_named_log_reader *r;
	struct bk_ledger_meta m;
	enum bk_status status;

	if (t->is_name) {
		status = bk_named_log_reader_open(&s->client, t->text, &r);
		bk_named_log_reader_free(r);
	} else {
		status = bk_ledger_read(&s->tree, t->ledger_id, BK_NO_WATCH, &m,
		    NULL);
		bk_ledger_meta_fini(&m);
	}
	return (status);
}

int
bk_operand_fail(const struct bk_operand *t, enum bk_status status)
{
	if (t->failure != NULL)
		*t->failure = status;
	return (bk_runtime_fail(status, "%s%s", t->is_name ? "" : "ledger ",
	    t->text));
}

static int
report_look_up(const struct bk_operand *t, enum bk_status status)
{
	return (status == BK_OK ? EX_OK : bk_operand_fail(t, status));
}

int
bk_operand_exists(struct bk_runtime *s, const struct bk_operand *t)
{
	return (report_look_up(t, look_up(s, t)));
}

/* Damaged metadata is no mistake in the command, so it must not stop the other operands. */
static int
check_present(struct bk_runtime *s, const struct bk_operand *t)
{
	enum bk_status status = look_up(s, t);

	return (bk_is_undecodable(status) ? EX_OK : report_look_up(t, status));
}

struct calls {
	struct bk_runtime *s;
	char *const *operands;
	int n;
	bk_operand_fn *fn;
};

static struct bk_operand
operand_at(const struct calls *c, int i)
{
	struct bk_operand t = bk_operand_require(c->operands[i]);

	t.nlater = c->n - 1 - i;
	return (t);
}

static int
call(void *arg, int i)
{
	const struct calls *c = arg;
	struct bk_operand t = operand_at(c, i);

	return (c->fn(c->s, &t));
}

static int
call_in_turn(int n, bk_overlap_fn *fn, void *arg)
{
	int status = EX_OK, code;

	for (int i = 0; i < n; i++)
		if ((code = fn(arg, i)) != EX_OK)
			status = code;
	return (status);
}

int
bk_operands_apply(struct bk_runtime *s, char *const *operands, int n,
    bk_operand_fn *fn)
{
	return (call_in_turn(n, call, &(struct calls){s, operands, n, fn}));
}

/* Without a cluster, there is no event loop, and nothing to wait for. */
static int
overlap(const struct calls *c, bk_overlap_fn *fn, void *arg)
{
	if (c->s == NULL)
		return (call_in_turn(c->n, fn, arg));
	return (bk_overlap(c->s->env, (const char *const *)c->operands, c->n,
	    fn, arg));
}

int
bk_operands_overlap(struct bk_runtime *s, char *const *operands, int n,
    bk_operand_fn *fn)
{
	struct calls c = {s, operands, n, fn};

	return (overlap(&c, call, &c));
}

static void
report_refusal(int n)
{
	bk_opt_suggest_quotes();
	if (n > 1)
		bk_log(BK_LOG_ERROR,
		    "nothing was changed; correct or omit the operands above");
}

int
bk_operands_check(struct bk_runtime *s, char *const *operands, int n,
    bk_operand_fn *check)
{
	int status = bk_operands_apply(s, operands, n, check);

	if (status != EX_OK)
		report_refusal(n);
	return (status);
}

int
bk_operands_check_exist(struct bk_runtime *s, char *const *operands, int n)
{
	int status = bk_operands_overlap(s, operands, n, check_present);

	if (status != EX_OK)
		report_refusal(n);
	return (status);
}

/* A missing operand stops the removal if it could be the rest of a value, as in
 * "--older 1h 30m". The removal would otherwise apply a shorter limit. */
static bool
can_skip(struct bk_runtime *s, const struct bk_operand *t)
{
	return (s != NULL && !bk_opt_may_be_value(t->text) &&
	    look_up(s, t) == (t->is_name ? BK_ENONAME : BK_ENOLEDGER));
}

int
bk_operands_check_misplaced(struct bk_runtime *s, char *const *operands, int n)
{
	for (int i = 0; i < n; i++) {
		const char *what =
		    bk_opt_resemblance(i > 0 ? operands[i - 1] : NULL,
			operands[i]);
		struct bk_operand t;

		if (what == NULL || !bk_operand_parse(operands[i], &t) ||
		    !can_skip(s, &t) ||
		    bk_log_remains_list(&s->tree, t.text, NULL, NULL) == BK_OK)
			continue;
		bk_log(BK_LOG_ERROR,
		    "'%s' is not an existing log, and looks like %s; nothing was changed",
		    t.text, what);
		return (EX_USAGE);
	}
	return (EX_OK);
}

struct selection {
	struct calls checks;
	char **operands; /* The first `n` have passed the check. */
	int n;
	int damage; /* The exit status for an operand with undecodable metadata, or 0. */
};

/* Return the exit status of a failure that stops the removal, or 0. */
static int
select_operand(void *arg, int i)
{
	struct selection *chosen = arg;
	char *text = chosen->operands[i];
	struct bk_operand t = operand_at(&chosen->checks, i);
	enum bk_status failure = BK_OK;
	int code;

	t.failure = &failure;
	code = chosen->checks.fn(chosen->checks.s, &t);
	if (code == EX_NOINPUT && can_skip(chosen->checks.s, &t))
		return (EX_OK);
	if (bk_is_undecodable(failure)) {
		chosen->damage = code;
		return (EX_OK);
	}
	if (code != EX_OK)
		return (code);
	bk_overlap_await_turn();
	chosen->operands[i] = chosen->operands[chosen->n];
	chosen->operands[chosen->n++] = text;
	return (EX_OK);
}

int
bk_operands_check_removal(struct bk_runtime *s, char **operands, int *n,
    bk_operand_fn *check)
{
	struct selection chosen = {{s, operands, *n, check},
	    .operands = operands};
	int given = *n,
	    refusal = overlap(&chosen.checks, select_operand, &chosen);

	*n = chosen.n;
	if (refusal == EX_OK && chosen.damage != EX_OK)
		return (chosen.damage);
	if (refusal == EX_OK)
		return (*n < given ? EX_NOINPUT : EX_OK);
	*n = 0;
	report_refusal(given);
	return (refusal);
}
