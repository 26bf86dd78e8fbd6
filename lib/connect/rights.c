/* rights.c - asks the bookies that have a peers file for a command's rights. */
#include "connect/rights.h"

#include "base/log/log.h"
#include "client/core/error_rank.h"
#include "client/core/permission.h"
#include "connect/runtime_impl.h"
#include "loop/conn/key_advice.h"
#include "loop/rpc/rpc.h"
#include "meta/bookie/restricted.h"
#include "meta/chain/chain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

/* At most this many bookies are asked. The agreement of one is enough. */
#define BOOKIES_MAX 16

/* Return whether the cluster uses rights, and if so make sure that the runtime
 * knows the registered bookies. After a failure, log it, store the exit status
 * in *code and return false. */
static bool
uses_rights(struct bk_runtime *s, int *code)
{
	struct bk_runtime_impl *in = bk_runtime_of(s);
	enum bk_status status;

	*code = EX_OK;
	if (s == NULL || s->demand)
		return (false);
	if (!in->restricted_known) {
		status = bk_restricted_list(&s->tree, &in->restricted);
		if (status != BK_OK && status != BK_ENONODE) {
			*code = bk_runtime_fail(status, "cluster");
			return (false);
		}
		in->restricted_known = true;
	}
	if (in->restricted.nchildren == 0)
		return (false);
	if (s->registry == NULL)
		*code = bk_status_exit(bk_runtime_open_bookies(in));
	return (*code == EX_OK);
}

/* Ask the registered bookies that have a peers file. If only other bookies are
 * registered, they restrict nobody. */
static enum bk_status
ask(struct bk_runtime *s, enum bk_intent intent, const char *name)
{
	const struct bk_node *ids = &bk_runtime_of(s)->restricted;
	const char *bookies[BOOKIES_MAX];
	struct bk_permission_config config = {.intent = intent,
	    .name = bk_text_bytes(name),
	    .bookies = bookies,
	    .needed = 1};

	for (size_t i = 0; i < ids->nchildren && config.nbookies < BOOKIES_MAX;
	     i++)
		if (bk_registry_find(s->registry, ids->children[i]) != NULL)
			bookies[config.nbookies++] = ids->children[i];
	if (config.nbookies == 0 && bk_registry_count(s->registry) > 0)
		return (BK_OK);
	return (bk_permission_ask(&s->client, &config));
}

static bool
is_unanswered(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT);
}

/* Report a refusal to read replicas as the repair itself would, with its cause
 * and with the exit status for that cause. */
static int
report_unreadable(struct bk_runtime *s, enum bk_status status,
    const char *object)
{
	for (size_t i = 0; i < bk_registry_count(s->registry); i++) {
		const char *id = bk_registry_at(s->registry, i)->id;
		const char *why = bk_rpc_refusal(s->env, id);

		if (*why == '\0')
			continue;
		bk_log(BK_LOG_ERROR,
		    "%s: cannot check the replicas on bookie %s: %s", object,
		    id, why);
		break;
	}
	return (bk_status_exit(status));
}

/* Return the right to name if a query is refused. Through a gate, `add` manages logs only
 * if it is unlimited and the key is not an admitted one. */
static const char *
right_for(const struct bk_runtime *s, enum bk_intent intent, const char *name)
{
	bool only_appends = s->meta->append_only ||
	    (*name != '\0' && strcmp(s->meta->kind, "gate") == 0);

	return (intent == BK_INTENT_ADMINISTER ||
		    (intent == BK_INTENT_MANAGE && only_appends) ?
		"admin" :
		"add");
}

/* Log the result of ask() for `object`, and return the exit status. */
static int
report(struct bk_runtime *s, enum bk_status status, enum bk_intent intent,
    const char *name, const char *object)
{
	/* Only its owner can open an embedded store, and that user may also
	 * edit the peers file. */
	if (status == BK_OK || (is_unanswered(status) && s->local))
		return (EX_OK);
	if (is_unanswered(status)) {
		bk_log(BK_LOG_ERROR,
		    "%s: cannot check this program's rights, because no "
		    "bookie with a peers file responds; start one",
		    object);
		return (EX_UNAVAILABLE);
	}
	if (!bk_error_is_refusal(status))
		return (bk_runtime_fail(status, "%s", object));
	if (intent == BK_INTENT_RECOVER)
		return (report_unreadable(s, status, object));
	if (bk_group_advice() != NULL) {
		bk_log(BK_LOG_ERROR, "%s: permission denied; %s", object,
		    bk_group_advice());
		return (EX_NOPERM);
	}
	bk_log(BK_LOG_ERROR,
	    "%s: permission denied; %s must give this program the right %s%s%s",
	    object,
	    bk_advises_admission() ? "'bk-server admit' on the server" :
				     "the bookies' peers file",
	    right_for(s, intent, name), *name != '\0' ? "=" : "", name);
	return (EX_NOPERM);
}

int
bk_require_log(struct bk_runtime *s, enum bk_intent intent, const char *name)
{
	const char *object = name != NULL ? name : "cluster";
	int code;

	if (name == NULL)
		name = "";
	if (!uses_rights(s, &code))
		return (code);
	return (report(s, ask(s, intent, name), intent, name, object));
}

int
bk_require_log_state(struct bk_runtime *s, const char *name)
{
	int code;

	if (!uses_rights(s, &code))
		return (code);
	return (report(s, ask(s, BK_INTENT_MANAGE, name), BK_INTENT_WRITE, name,
	    name));
}

int
bk_require_ledger(struct bk_runtime *s, enum bk_intent intent,
    int64_t ledger_id)
{
	char name[BK_NAME_MAX + 1] = "", object[32];
	struct bk_ledger_meta m;
	struct bk_bytes log = {0};
	enum bk_status status;
	int code;

	if (!uses_rights(s, &code))
		return (code);
	(void)snprintf(object, sizeof(object), "ledger %" PRId64, ledger_id);
	status = bk_ledger_read(&s->tree, ledger_id, BK_NO_WATCH, &m, NULL);
	if (status == BK_OK)
		log = bk_ledger_log_name(&m);
	if (log.len > 0)
		memcpy(name, log.data, log.len);
	bk_ledger_meta_fini(&m);
	/* A ledger with unreadable metadata belongs to no log that is known. */
	if (status == BK_OK || status == BK_EBADMETA)
		return (report(s, ask(s, intent, name), intent, name, object));
	return (status == BK_ENOLEDGER ? EX_OK :
					 bk_runtime_fail(status, "%s", object));
}

int
bk_require_new_ledger(struct bk_runtime *s, const char *name)
{
	enum bk_status status;
	int code;

	if (!uses_rights(s, &code) ||
	    (status = ask(s, BK_INTENT_MANAGE, name)) != BK_EACCESS)
		return (code);
	return (report(s, status,
	    s->meta->append_only ? BK_INTENT_ADMINISTER : BK_INTENT_WRITE,
	    s->meta->append_only ? "" : name,
	    *name != '\0' ? name : "cluster"));
}

bool
bk_is_barred_from_hubs(struct bk_runtime *s)
{
	int code;

	return (uses_rights(s, &code) &&
	    ask(s, BK_INTENT_READ_HUBS, "") == BK_EACCESS);
}

int
bk_require_cluster(struct bk_runtime *s, enum bk_intent intent)
{
	enum bk_status status;
	int code;

	if (!uses_rights(s, &code) ||
	    is_unanswered(status = ask(s, intent, "")))
		return (code);
	return (report(s, status, intent, "", "cluster"));
}
