/* admit.c - "bk-ledger admit": admits a machine's key, sets its rights, or lists the
 * machines. */
#include "bk-ledger/admission/admission.h"
#include "bk-ledger/admission/owned_logs.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"

#include "base/log/log.h"
#include "base/text/text.h"
#include "base/xalloc.h"
#include "client/name/named_log.h"
#include "config/opt/common.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

/* How long to wait until the running daemons accept the key. */
#define CONFIRM_LIMIT (2 * BK_SECOND)
/* Daemons announce themselves only once a list exists, so the first admission waits. */
#define FIRST_PAUSE (500 * BK_MS)

static struct {
	bool only_rights, force;
	const char *test;
} opt;

struct request {
	struct bk_client *client;
	const char *name;
	uint8_t key[BK_PUBLIC_KEY];
	char rights[BK_ADMITTED_RIGHTS_MAX + 1];
	bool has_rights;
	bool has_reported_logs;
	int refusal; /* The exit status of a refusal, which has been logged. */
};

/* Join the operands into r->rights, and parse them. Exits after a usage error. */
static void
parse_rights(struct request *r, char **words, struct bk_rights *parsed)
{
	char copy[sizeof(r->rights)];
	const char *mistake = NULL;

	r->has_rights = *words != NULL || opt.only_rights;
	(void)strlcpy(r->rights, "own", sizeof(r->rights));
	for (; *words != NULL; words++) {
		if (strcmp(*words, "own") == 0)
			continue;
		for (const char *p = *words; *p != '\0'; p++)
			if ((unsigned char)*p < ' ')
				bk_usage(
				    "a right must not contain a control character");
		(void)strlcat(r->rights, " ", sizeof(r->rights));
		if (strlcat(r->rights, *words, sizeof(r->rights)) >=
		    sizeof(r->rights))
			bk_usage("the rights are longer than %d bytes",
			    BK_ADMITTED_RIGHTS_MAX);
	}
	memcpy(copy, r->rights, sizeof(copy));
	if (bk_rights_parse_for(parsed, r->name, copy, &mistake) == -1)
		bk_usage(
		    "invalid right in '%s'; expected add[=NAME], read[=NAME], publish[=TOPIC], subscribe[=TOPIC], monitor, admin[=NAME], relay, max-sessions=N, max-logs=N, max-watches=N or max-growth=SIZE",
		    r->rights);
	if (mistake != NULL) {
		bk_rights_fini(parsed);
		bk_usage("%s", mistake);
	}
}

/* Return whether the request conflicts with the list, and log why. */
static bool
conflicts(const struct request *r, const struct bk_admitted *l)
{
	const struct bk_admitted_key *known = bk_admitted_find(l, r->key);
	const char *other = bk_admitted_overlap(l, r->name);

	if (other != NULL)
		bk_log(BK_LOG_ERROR,
		    "%s: its logs would overlap those of the admitted machine %s; choose another name",
		    r->name, other);
	else if (bk_admitted_is_revoked(l, r->key))
		bk_log(BK_LOG_ERROR, "%s: this key is revoked; make a new key",
		    r->name);
	else if (known != NULL && strcmp(known->name, r->name) != 0)
		bk_log(BK_LOG_ERROR,
		    "%s: this key belongs to %s; make a new key", r->name,
		    known->name);
	else
		return (false);
	return (true);
}

/* Refuse the request if the revoked machine `other` still has a log. */
static enum bk_status
check_logs_of(struct request *r, const char *other, const struct bk_node *logs)
{
	char own[] = "own";
	const char *mistake = NULL;
	struct bk_rights rights;

	if (bk_rights_parse_for(&rights, other, own, &mistake) == -1)
		return (BK_ENOMEM);
	for (size_t i = 0; r->refusal == EX_OK && i < logs->nchildren; i++) {
		if (!bk_rights_allow(&rights, BK_MAY_READ,
			bk_text_bytes(logs->children[i])))
			continue;
		bk_log(BK_LOG_ERROR,
		    "%s: its logs would overlap those of the revoked machine %s, such as %s; choose another name, or delete those logs",
		    r->name, other, logs->children[i]);
		r->refusal = EX_CANTCREAT;
	}
	bk_rights_fini(&rights);
	return (r->refusal == EX_OK ? BK_OK : BK_EINVAL);
}

/* The logs of a revoked machine outlast its keys, and must not pass to another name. */
static enum bk_status
check_revoked_names(struct request *r, const struct bk_admitted *l)
{
	enum bk_status status = BK_OK;
	struct bk_node logs = {0};

	for (size_t i = 0; status == BK_OK && i < l->nrevoked; i++) {
		const char *other = l->revoked[i].name;

		if (strcmp(other, r->name) == 0 ||
		    !bk_own_logs_overlap(other, r->name))
			continue;
		if ((status = bk_named_logs_list(r->client, &logs)) == BK_OK)
			status = check_logs_of(r, other, &logs);
		bk_node_fini(&logs);
	}
	return (status);
}

/* A conflict makes the caller edit the list again, but the logs are reported only once. */
static enum bk_status
check_owned_logs(struct request *r, const struct bk_admitted *l)
{
	enum bk_status status;
	bool is_contested;

	if (r->has_reported_logs)
		return (BK_OK);
	if ((status = owned_logs_report(r->client, l, r->name,
		 &is_contested)) != BK_OK)
		return (status);
	r->has_reported_logs = true;
	if (!is_contested || opt.force)
		return (BK_OK);
	bk_log(BK_LOG_ERROR,
	    "%s: it could read and append to logs of other machines; choose another name, or use --force",
	    r->name);
	r->refusal = EX_CANTCREAT;
	return (BK_EINVAL);
}

static enum bk_status
edit(void *arg, struct bk_admitted *l)
{
	struct request *r = arg;
	const struct bk_admitted_key *newest = bk_admitted_newest(l, r->name);
	/* A new key alone does not confirm the rights of a restored list. */
	bool is_granted = r->has_rights || newest == NULL || newest->is_granted;
	enum bk_status status;

	if (opt.only_rights && newest == NULL) {
		bk_log(BK_LOG_ERROR, "%s: no such machine is admitted",
		    r->name);
		r->refusal = EX_NOINPUT;
	} else if (!opt.only_rights && conflicts(r, l)) {
		r->refusal = EX_CANTCREAT;
	}
	if (r->refusal != EX_OK)
		return (BK_EINVAL);
	if (newest == NULL &&
	    ((status = check_revoked_names(r, l)) != BK_OK ||
		(status = check_owned_logs(r, l)) != BK_OK))
		return (status);
	if (!r->has_rights)
		(void)strlcpy(r->rights,
		    newest != NULL ? newest->rights : "own", sizeof(r->rights));
	if (!opt.only_rights && bk_admitted_find(l, r->key) == NULL &&
	    (status = bk_admitted_add(l, r->name, r->key, r->rights)) != BK_OK)
		return (status);
	xcheck(
	    bk_admitted_set_rights(l, r->name, r->rights, is_granted) != BK_OK);
	return (BK_OK);
}

static int
admit(struct bk_runtime *s, struct request *r)
{
	struct bk_buf missing = {0};
	enum bk_status status;
	struct bk_admitted l;

	if (strcmp(s->meta->kind, "zookeeper") == 0) {
		bk_log(BK_LOG_ERROR,
		    "daemons that use ZooKeeper directly ignore admitted keys; connect through a gate, or list the key in the peers files");
		return (EX_CONFIG);
	}
	r->client = &s->client;
	status = admission_update(&s->tree, edit, r, &l);
	if (status != BK_OK) {
		bk_admitted_fini(&l);
		return (r->refusal != EX_OK ?
			r->refusal :
			bk_runtime_fail(status, "the list of admitted keys"));
	}
	if (l.version == 0)
		(void)bk_node_pause(s->meta, FIRST_PAUSE);
	if (admission_await(&s->tree, &l, false, CONFIRM_LIMIT, &missing) ==
		BK_OK &&
	    bk_buf_len(&missing) > 0)
		bk_log(BK_LOG_WARNING,
		    "%s: the change is stored, but is not yet confirmed by %.*s",
		    r->name, (int)bk_buf_len(&missing), bk_buf_head(&missing));
	bk_buf_fini(&missing);
	bk_admitted_fini(&l);
	(void)printf("%s\t%s\n", r->name, r->rights);
	return (EX_OK);
}

static int
by_name(const void *a, const void *b)
{
	return (strcmp(((const struct bk_admitted_key *)a)->name,
	    ((const struct bk_admitted_key *)b)->name));
}

/* All keys of a machine have the same rights, so any of them can be printed. */
static int
list(struct bk_runtime *s)
{
	struct bk_admitted l = {0};
	enum bk_status status =
	    s != NULL ? bk_admitted_read(&s->tree, &l) : BK_ENONODE;

	if (status != BK_OK && status != BK_ENONODE)
		return (bk_runtime_fail(status, "the list of admitted keys"));
	if (l.nkeys > 0)
		qsort(l.keys, l.nkeys, sizeof(*l.keys), by_name);
	for (size_t i = 0; i < l.nkeys; i++)
		if (i == 0 || by_name(&l.keys[i - 1], &l.keys[i]) != 0)
			(void)printf("%s\t%s\n", l.keys[i].name,
			    l.keys[i].rights);
	bk_admitted_fini(&l);
	return (EX_OK);
}

/* A writer also reads its log, to recover it. */
static int
test(const struct bk_rights *rights, const char *log)
{
	bool adds = bk_rights_allow(rights, BK_MAY_ADD, bk_text_bytes(log));
	bool reads = bk_rights_allow(rights, BK_MAY_READ, bk_text_bytes(log));

	if (!adds)
		(void)printf("add=%s%s", log, reads ? "\n" : " ");
	if (!reads)
		(void)printf("read=%s\n", log);
	return (adds && reads ? EX_OK : EX_NOPERM);
}

int
command_admit(int argc, char **argv)
{
	static const char *const examples[] =
	    {"bk-ledger admit web7 $(bk-bookied --keygen web7.key)",
		"bk-ledger admit", NULL};
	struct bk_opt opts[] = {
	    {0, "force", BK_OPT_FLAG, .value = &opt.force,
		.help = "admit a name that owns other machines' logs"},
	    {0, "rights", BK_OPT_FLAG, .value = &opt.only_rights,
		.help = "take no KEY, and only replace the rights"},
	    {0, "test", BK_OPT_TEXT, .value = &opt.test, .arg = "NAME",
		.help = "take no KEY; test if the rights cover this log"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "admit",
	    .usage = "[--rights] [HOST [KEY] [RIGHT...]]",
	    .purpose =
		"admit a machine's public key, or list the admitted machines",
	    .examples = examples,
	    .opts = opts};
	char **operand = argv + bk_opt_parse(&program, argc, argv);
	bool has_key = !opt.only_rights && opt.test == NULL;
	struct request r = {.name = *operand};
	struct bk_rights rights;
	int code;

	if (r.name == NULL && has_key)
		return (list(connect_cluster(NEED_STORE_IF_ANY)));
	if (r.name == NULL)
		bk_usage("expected the name of a machine");
	admission_require_name(*operand++);
	if (has_key &&
	    (*operand == NULL || bk_public_key_parse(*operand++, r.key) != 0))
		bk_usage(
		    "expected a public key after the name, as 'bk-bookied --keygen' prints it");
	parse_rights(&r, operand, &rights);
	code = opt.test != NULL ? test(&rights, opt.test) : EX_OK;
	bk_rights_fini(&rights);
	return (opt.test != NULL ? code :
				   admit(connect_cluster(NEED_NEW_STORE), &r));
}
