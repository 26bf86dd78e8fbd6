/* operand.c - checks, selects and confirms the operands of a subcommand. */
#include "bk-ledger/common/command/operand.h"

#include "bk-ledger/common/command/store_error.h"

#include "base/array.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/name/named_log.h"
#include "config/opt/confirm.h"
#include "connect/runtime.h"
#include "crypto/rights.h"
#include "format/topic_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

/* A prompt names operands while they fit into this many bytes. */
#define PROMPT_NAMES 100

void
operand_require_all(char **operands, int n)
{
	for (int i = 0; i < n; i++)
		(void)bk_operand_require(operands[i]);
}

void
operand_require_names(char **operands, int n)
{
	for (int i = 0; i < n; i++)
		if (!bk_operand_require(operands[i]).is_name)
			bk_usage("'%s' is a ledger id; expected a log name",
			    operands[i]);
}

void
operand_confirm(const char *action, char **operands, int n, const char *amount)
{
	char names[PROMPT_NAMES + 1] = "", *end = names, more[32] = "";
	int i = 1;

	for (; i < n &&
	     (size_t)(end - names) + 2 + strlen(operands[i]) <= PROMPT_NAMES;
	     i++)
		end = stpcpy(stpcpy(end, ", "), operands[i]);
	if (i < n)
		(void)snprintf(more, sizeof(more), " and %d more", n - i);
	bk_confirm(false, "%s %s%s%s%s%s", action, operands[0], names, more,
	    amount != NULL ? ": " : "", amount != NULL ? amount : "");
}

/* The functions below select logs by pattern. */

void
operand_check_patterns(const struct bk_opt_list *patterns)
{
	for (size_t i = 0; i < patterns->n; i++) {
		if (*patterns->values[i] == '\0')
			bk_usage("option --match: the pattern is empty");
		bk_pattern_warn_syntax("match", patterns->values[i]);
	}
}

void
operands_add(struct operands *list, const char *text)
{
	XARRAY_GROW(list->texts, list->n);
	list->texts[list->n] = xstrdup(text);
	list->n++;
}

static bool
matches_any(const char *const *patterns, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (bk_name_matches(patterns[i], name))
			return (true);
	return (false);
}

static bool
has_match(const char *pattern, const char *const *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (bk_name_matches(pattern, names[i]))
			return (true);
	return (false);
}

int
operands_match(struct operands *list, struct bk_runtime *s,
    const struct bk_opt_list *patterns)
{
	struct bk_node names = {0};
	size_t given = list->n;
	enum bk_status status = s != NULL && patterns->n > 0 ?
	    bk_named_logs_list(&s->client, &names) :
	    BK_OK;
	int code = EX_OK;

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot list the named logs"));
	for (size_t i = 0; i < patterns->n; i++) {
		if (has_match(patterns->values[i], names.children,
			names.nchildren) ||
		    has_match(patterns->values[i],
			(const char *const *)list->texts, given))
			continue;
		bk_log(BK_LOG_ERROR, "%s: no log matches this pattern",
		    patterns->values[i]);
		code = EX_NOINPUT;
	}
	for (size_t k = 0; k < names.nchildren && code == EX_OK; k++)
		if (matches_any(patterns->values, patterns->n,
			names.children[k]) &&
		    !bk_is_among(names.children[k],
			(const char *const *)list->texts, given))
			operands_add(list, names.children[k]);
	bk_node_fini(&names);
	return (code);
}

int
operands_select(struct operands *list, struct bk_runtime *s, char **operands,
    int n, const struct bk_opt_list *patterns)
{
	int code = EX_OK;

	for (int i = 0; i < n; i++)
		operands_add(list, operands[i]);
	return (code == EX_OK ? operands_match(list, s, patterns) : code);
}

int
operand_report_change(const char *name, enum bk_status status, bool is_matched)
{
	if (status == BK_OK || (status == BK_ENONAME && is_matched))
		return (EX_OK);
	return (bk_runtime_fail(status, "%s", name));
}

int
operand_report_listing(const char *name, enum bk_status status, bool is_matched)
{
	if (is_matched)
		status = store_error(status, SKIP_FORBIDDEN);
	return (status == BK_OK ? EX_OK : bk_runtime_fail(status, "%s", name));
}

void
operands_fini(struct operands *list)
{
	while (list->n > 0)
		free(list->texts[--list->n]);
	free(list->texts);
}
