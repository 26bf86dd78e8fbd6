/*
 * delete.c - "bk-ledger delete": deletes ledgers and named logs.
 *
 * Without --force, the command exits 77 for a ledger that a named log or hub
 * shard still uses, because deleting it would leave a gap in that log.
 */
#include "bk-ledger/common/command.h"
#include "bk-ledger/common/connection.h"
#include "bk-ledger/common/ledger.h"
#include "bk-ledger/common/named_log.h"
#include "bk-ledger/common/operand.h"
#include "bk-ledger/common/ownership.h"

#include "base/log.h"
#include "base/text.h"
#include "tool/opt/common.h"
#include "tool/opt/confirm.h"

#include <stdio.h>
#include <string.h>
#include <sysexits.h>

static struct {
	bool dry_run, yes, force;
} opt;

static enum bk_status
remove_ledger(struct bk_session *s, int64_t id, bool is_forced)
{
	struct bk_await w = {0};

	if (is_forced) {
		bk_ledger_mark_forced(&s->tree, id, bk_await_done, &w);
		if (bk_await(&w, s->loop) != BK_OK)
			return (w.status);
	}
	return (ledger_remove(s, id));
}

static int
delete_ledger(struct bk_session *s, int64_t id)
{
	const char *owner = NULL;
	enum bk_status status = ownership_find(s, id, &owner);

	if (status != BK_OK && (status != BK_EBADMETA || !opt.force))
		return (bk_session_fail(status, "ledger %lld", (long long)id));
	if (owner != NULL && !opt.force) {
		if (strcmp(owner, OWNERSHIP_UNREADABLE) == 0)
			owner = "a named log whose metadata is unreadable";
		bk_log(BK_LOG_ERROR,
		    "ledger %lld: in use by %s; use --force to delete it "
		    "anyway",
		    (long long)id, owner);
		return (EX_NOPERM);
	}
	if (!opt.dry_run &&
	    (status = remove_ledger(s, id, owner != NULL || status != BK_OK)) !=
		BK_OK)
		return (bk_session_fail(status, "ledger %lld", (long long)id));
	(void)printf("%lld\n", (long long)id);
	return (EX_OK);
}

/* Delete a named log whose metadata is corrupt. Its ledgers cannot be listed,
 * so only the name is removed and the ledgers remain as orphans. */
static int
delete_corrupt_log(struct bk_session *s, const char *name)
{
	struct bk_await w = {0};
	char path[BK_PATH_MAX + 1];

	if (!opt.dry_run) {
		(void)bk_named_log_path(&s->tree, name, path);
		bk_meta_remove(s->meta, path, BK_ANY_VERSION, bk_await_reply,
		    &w);
		if (bk_await(&w, s->loop) != BK_OK)
			return (bk_session_fail(w.status, "%s", name));
	}
	(void)printf("%s\n", name);
	return (EX_OK);
}

static int
delete_named_log(struct bk_session *s, const char *name)
{
	struct bk_await w = {0};
	struct bk_chain chain;
	enum bk_status status;

	if ((status = named_log_chain(s, name, &chain)) == BK_EBADMETA &&
	    opt.force)
		return (delete_corrupt_log(s, name));
	if (status != BK_OK)
		return (bk_session_fail(status, "%s", name));
	if (!opt.dry_run) {
		bk_named_log_delete(&s->client, name, bk_await_done, &w);
		status = bk_await(&w, s->loop);
	}
	if (status == BK_EHELD)
		return (named_log_report_locked(name, chain.lock_owner));
	if (status != BK_OK)
		return (bk_session_fail(status, "%s", name));
	(void)printf("%s\n", name);
	return (EX_OK);
}

static int
delete_one(struct bk_session *s, const struct operand *t)
{
	if (s == NULL)
		return (bk_session_fail_no_store(t->text));
	return (t->is_name ? delete_named_log(s, t->text) :
			     delete_ledger(s, t->ledger_id));
}

static int
delete_operand(struct bk_session *s, const char *operand)
{
	struct operand t = operand_require(operand);

	return (delete_one(s, &t));
}

/* Parse the first column of a line as a ledger id or log name, so that the
 * output of "bk-ledger list" is valid input. Return why the line is invalid, or
 * NULL. */
static const char *
parse_first_column(char *line, bool has_ending, struct operand *t)
{
	const char *why = "not a valid ledger id or log name";
	size_t len = strcspn(line, "\t");

	if (!has_ending && line[len] == '\0')
		return ("no line ending, so the id or name may be truncated; "
			"if it is complete, add a newline");
	line[len] = '\0';
	/* A valid log name may contain typographic quotes, so first parse the
	 * line unchanged. Remove quotes only if that fails. */
	if (operand_parse(line, t))
		return (NULL);
	line = bk_text_unquote(line, &why);
	return (line != NULL && operand_parse(line, t) ? NULL : why);
}

/* Delete the ledgers and named logs listed on standard input, one per line.
 * Stop at the first invalid line, because it suggests that the input is not the
 * list that the user meant to delete. */
static int
delete_stdin(struct bk_session *s)
{
	int status = EX_OK, code;
	struct bk_text text = {.comments = BK_COMMENTS_NONE};
	struct operand t;
	char *line;

	while ((line = bk_text_read(&text, stdin)) != NULL &&
	    (text.why = parse_first_column(line, text.more, &t)) == NULL) {
		code = delete_one(s, &t);
		status = code != EX_OK ? code : status;
	}
	if (text.why != NULL) {
		bk_log(BK_LOG_ERROR, "line %u: %s", text.number, text.why);
		status = EX_DATAERR;
	}
	bk_text_fini(&text);
	if (ferror(stdin))
		return (bk_session_fail(BK_ESYS, "standard input"));
	return (status);
}

int
command_delete(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger delete numbers",
	    "bk-ledger delete -y 12 13",
	    "bk-ledger list --older 30d --orphans | bk-ledger delete -y -",
	    NULL};
	struct bk_opt opts[] = {
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "show what would be deleted, but delete nothing"},
	    {'y', "yes", BK_OPT_FLAG, .value = &opt.yes,
		.help = "do not ask for confirmation"},
	    {0, "force", BK_OPT_FLAG, .value = &opt.force,
		.help = "delete even if in use or the metadata is corrupt"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "delete",
	    .usage = "[-ny] [--force] LEDGER|NAME|-...",
	    .purpose =
		"delete ledgers or named logs; - reads them from standard "
		"input",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status = EX_OK, code;
	struct bk_session *s;

	if (i == argc)
		bk_usage("missing ledger id or log name");
	/* Validate all operands before deleting anything. */
	for (int k = i; k < argc; k++)
		if (strcmp(argv[k], "-") != 0)
			(void)operand_require(argv[k]);
	bk_confirm(opt.yes || opt.dry_run, "delete %s%s", argv[i],
	    argc - i > 1 ? " and more" : "");
	s = connect_cluster(NEED_STORE);
	for (; i < argc; i++) {
		code = strcmp(argv[i], "-") == 0 ? delete_stdin(s) :
						   delete_operand(s, argv[i]);
		status = code != EX_OK ? code : status;
	}
	return (finish_command(s, status));
}
