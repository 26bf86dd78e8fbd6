/* call.c - asynchronous calls, waited for. */
#include "bk-ledger/core/call.h"

#include "client/ledger/recover.h"
#include "meta/ledger/all_ledgers.h"
#include "tool/opt/common.h"
#include "tool/opt/opt.h"

#include <bsd/string.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

struct bk_session *
call_open(enum call_need need)
{
	struct bk_session_config config = {
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = need >= CALL_BOOKIES,
	    .need_any = need == CALL_ANSWERS,
	    .need_all = need == CALL_REPAIRS,
	    .need_bookies = need == CALL_WRITES,
	    .create = need == CALL_NEW_STORE,
	};
	struct bk_session *s;
	enum bk_status status = bk_session_open(&config, &s);

	if (status != BK_OK && status != BK_ENONODE)
		exit(bk_status_exit(status));
	return (s);
}

int
call_nothing(int noperands, char **operands)
{
	int i, status = bk_close_stdout();

	for (i = 0; i < noperands; i++)
		status = bk_session_nothing(operands[i]);
	return (status);
}

int
call_end(struct bk_session *s, int status)
{
	int closed;

	bk_session_close(s);
	closed = bk_close_stdout();
	return (closed != 0 ? closed : status);
}

bool
call_parse(const char *text, struct target *t)
{
	*t = (struct target){.text = text};
	if (isdigit((unsigned char)text[0]) &&
	    bk_parse_int(text, 0, INT64_MAX, &t->ledger_id) == 0)
		return (true);
	t->is_name = true;
	return (bk_name_valid(text));
}

struct target
call_target(const char *operand)
{
	struct target t;

	if (!call_parse(operand, &t))
		bk_usage("'%s' is not a valid ledger id or log name", operand);
	return (t);
}

void
call_expect_names(char **operands, int n)
{
	for (int i = 0; i < n; i++)
		if (!call_target(operands[i]).is_name)
			bk_usage("'%s' is a ledger id; expected a log name",
			    operands[i]);
}

void
call_done(void *arg, enum bk_status status)
{
	struct call_wait *w = arg;

	w->status = status;
	w->done = true;
}

void
call_replied(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	(void)reply;
	call_done(arg, status);
}

enum bk_status
call_result(struct call_wait *w)
{
	if (!bk_loop_run_until(w->session->loop, &w->done, BK_FOREVER))
		w->status = BK_ESYS;
	return (w->status);
}

/* Each call below waits with one of these. */
struct answer {
	struct call_wait wait;
	struct bk_ledger_meta *meta;
	int32_t version;
	int64_t last, length;
	struct bk_name_reader *reader;
	struct bk_name_place place;
	int64_t *ids;
	size_t n, cap;
};

static void
got_meta(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct answer *a = arg;

	if (status == BK_OK && bk_ledger_meta_copy(a->meta, m) != 0)
		status = BK_ENOMEM;
	a->version = version;
	call_done(&a->wait, status);
}

enum bk_status
call_read(struct bk_session *s, int64_t ledger_id, struct bk_ledger_meta *m,
    int32_t *version)
{
	struct answer a = {.wait = {.session = s}, .meta = m};
	enum bk_status status;

	bk_ledger_read(&s->tree, ledger_id, BK_NO_WATCH, got_meta, &a);
	status = call_result(&a.wait);
	*version = a.version;
	return (status);
}

static void
got_end(void *arg, enum bk_status status, int64_t last, int64_t length)
{
	struct answer *a = arg;

	a->last = last;
	a->length = length;
	call_done(&a->wait, status);
}

enum bk_status
call_recover(struct bk_session *s, int64_t ledger_id,
    const struct bk_password *password, int64_t *last, int64_t *length)
{
	struct answer a = {.wait = {.session = s}};
	enum bk_status status;

	if (bk_recover(&s->client, ledger_id, password, got_end, &a) == NULL)
		return (BK_ENOMEM);
	status = call_result(&a.wait);
	*last = a.last;
	*length = a.length;
	return (status);
}

enum bk_status
call_remove(struct bk_session *s, int64_t ledger_id)
{
	struct call_wait w = {.session = s};

	bk_ledger_remove(&s->tree, ledger_id, call_done, &w);
	return (call_result(&w));
}

static void
got_reader(void *arg, enum bk_status status, struct bk_name_reader *r)
{
	struct answer *a = arg;

	a->reader = r;
	call_done(&a->wait, status);
}

enum bk_status
call_chain(struct bk_session *s, const char *name, struct bk_chain *chain)
{
	struct answer a = {.wait = {.session = s}};
	enum bk_status status;

	bk_name_reader_open(&s->client, name, got_reader, &a);
	if ((status = call_result(&a.wait)) != BK_OK)
		return (status);
	*chain = *bk_name_reader_chain(a.reader);
	bk_name_reader_free(a.reader);
	return (BK_OK);
}

const char *
call_chain_state(const struct bk_chain *chain)
{
	return (chain->state == BK_CHAIN_WRITING ? "writing" : "ended");
}

static void
got_place(void *arg, enum bk_status status, const struct bk_name_place *place)
{
	struct answer *a = arg;

	if (status == BK_OK)
		a->place = *place;
	call_done(&a->wait, status);
}

static enum bk_status
append_place(struct answer *a, struct bk_name_place **places)
{
	struct bk_name_place *p;

	if (a->n == a->cap) {
		a->cap = a->cap == 0 ? 16 : a->cap * 2;
		p = reallocarray(*places, a->cap, sizeof(*p));
		if (p == NULL)
			return (BK_ENOMEM);
		*places = p;
	}
	(*places)[a->n++] = a->place;
	return (BK_OK);
}

enum bk_status
call_places(struct bk_session *s, const char *name,
    struct bk_name_place **places, size_t *n)
{
	struct answer a = {.wait = {.session = s}};
	enum bk_status status;
	uint64_t position = 0;

	*places = NULL;
	bk_name_reader_open(&s->client, name, got_reader, &a);
	status = call_result(&a.wait);
	while (status == BK_OK) {
		a.wait.done = false;
		bk_name_reader_at(a.reader, position, got_place, &a);
		if ((status = call_result(&a.wait)) == BK_OK)
			status = append_place(&a, places);
		position = a.place.position + 1;
	}
	bk_name_reader_free(a.reader);
	*n = a.n;
	if (status == BK_ENOENTRY)
		return (BK_OK);
	free(*places);
	*places = NULL;
	return (status);
}

enum bk_status
call_name_ids(struct bk_session *s, const char *name, int64_t **ids, size_t *n)
{
	struct bk_name_place *places;
	enum bk_status status = call_places(s, name, &places, n);
	size_t i;

	*ids = NULL;
	if (status != BK_OK)
		return (status);
	*ids = calloc(*n + 1, sizeof(**ids));
	for (i = 0; *ids != NULL && i < *n; i++)
		(*ids)[i] = places[i].ledger_id;
	free(places);
	return (*ids != NULL ? BK_OK : BK_ENOMEM);
}

static void
got_position(void *arg, enum bk_status status, uint64_t position)
{
	struct answer *a = arg;

	a->place.position = position;
	call_done(&a->wait, status);
}

enum bk_status
call_keep(struct bk_session *s, const char *name, const struct bk_keep *limits,
    bool dry_run, uint64_t *position)
{
	struct answer a = {.wait = {.session = s}};
	enum bk_status status;

	bk_name_keep(&s->client, name, limits, dry_run, got_position, &a);
	status = call_result(&a.wait);
	*position = a.place.position;
	return (status);
}

static void
got_ids(void *arg, enum bk_status status, int64_t *ids, size_t n)
{
	struct answer *a = arg;

	a->ids = ids;
	a->n = n;
	call_done(&a->wait, status);
}

enum bk_status
call_walk(struct bk_session *s, int64_t **ids, size_t *n)
{
	struct answer a = {.wait = {.session = s}};
	enum bk_status status;

	bk_all_ledgers(&s->tree, got_ids, &a);
	status = call_result(&a.wait);
	if (status == BK_ENONODE)
		status = BK_EBADMETA; /* what was opened is not found again */
	*ids = a.ids;
	*n = a.n;
	return (status);
}

struct name_list {
	struct call_wait wait;
	char **names;
	size_t n;
};

static void
got_names(void *arg, enum bk_status status, const char *const *names, size_t n)
{
	struct name_list *l = arg;

	l->names = calloc(n + 1, sizeof(*l->names));
	while (l->names != NULL && l->n < n &&
	    (l->names[l->n] = strdup(names[l->n])) != NULL)
		l->n++;
	if (status == BK_OK && (l->names == NULL || l->n < n))
		status = BK_ENOMEM;
	call_done(&l->wait, status);
}

static void
got_children(void *arg, enum bk_status status, const struct bk_meta_reply *r)
{
	struct name_list *l = arg;

	if (status == BK_OK)
		got_names(l, BK_OK, r->children, r->nchildren);
	else
		call_done(&l->wait, status);
}

static enum bk_status
take_names(struct name_list *l, char ***list, size_t *n)
{
	enum bk_status status = call_result(&l->wait);

	*list = l->names;
	*n = l->n;
	return (status);
}

enum bk_status
call_names(struct bk_session *s, char ***list, size_t *n)
{
	struct name_list l = {.wait = {.session = s}};

	bk_names_list(&s->client, got_names, &l);
	return (take_names(&l, list, n));
}

enum bk_status
call_children(struct bk_session *s, const char *path, char ***list, size_t *n)
{
	struct name_list l = {.wait = {.session = s}};

	bk_meta_children(s->meta, path, BK_NO_WATCH, got_children, &l);
	return (take_names(&l, list, n));
}

void
call_names_free(char **list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free(list[i]);
	free(list);
}

/* Names by chain, read once. */

struct name_of {
	int64_t chain_id;
	char name[BK_NAME_MAX + 1];
};

static struct {
	bool read;
	bool unsure; /* some could not be */
	struct name_of *all;
	size_t n;
} names;

static void
got_chain_id(void *arg, enum bk_status status, int64_t id)
{
	struct answer *a = arg;

	a->last = id;
	call_done(&a->wait, status);
}

static void
read_names(struct bk_session *s)
{
	char **list;
	size_t n;
	enum bk_status status = call_names(s, &list, &n);

	names.read = true;
	if (status == BK_OK)
		names.all = calloc(n + 1, sizeof(*names.all));
	else
		(void)bk_session_fail(status, "cannot list the named logs");
	names.unsure = names.all == NULL;
	for (; names.all != NULL && names.n < n; names.n++) {
		struct answer a = {.wait = {.session = s}};
		struct name_of *of = &names.all[names.n];

		(void)strlcpy(of->name, list[names.n], sizeof(of->name));
		bk_name_lookup(&s->tree, of->name, got_chain_id, &a);
		status = call_result(&a.wait);
		of->chain_id = status == BK_OK ? a.last : -1;
		if (status != BK_OK && status != BK_ENONODE)
			names.unsure = true;
	}
	call_names_free(list, n);
}

const char *
call_chain_name(struct bk_session *s, int64_t chain_id)
{
	size_t i;

	if (!names.read)
		read_names(s);
	for (i = 0; i < names.n; i++)
		if (names.all[i].chain_id == chain_id)
			return (names.all[i].name);
	return (NULL);
}

bool
call_chain_is_lost(struct bk_session *s, int64_t chain_id)
{
	return (call_chain_name(s, chain_id) == NULL && !names.unsure);
}

int64_t
call_custom_id(const struct bk_ledger_meta *m, const char *key)
{
	const struct bk_custom *c = bk_ledger_meta_custom(m, key);
	char text[24];
	int64_t id;

	if (c == NULL || c->len == 0 || c->len >= sizeof(text))
		return (-1);
	memcpy(text, c->value, c->len);
	text[c->len] = '\0';
	return (bk_parse_int(text, 0, INT64_MAX, &id) == 0 ? id : -1);
}

int64_t
call_chain_id(const struct bk_ledger_meta *m)
{
	return (call_custom_id(m, BK_CHAIN_KEY));
}

int
call_fail_held(const char *name, const char *holder)
{
	char who[BK_HOLDER_TEXT];

	bk_holder_text(holder, who);
	return (bk_session_fail(BK_EHELD, "%s: %s", name, who));
}

static const char *
owner_by(struct bk_session *s, int64_t ledger_id,
    const struct bk_ledger_meta *m)
{
	struct bk_name_place *places;
	int64_t chain = call_chain_id(m);
	const char *name;
	enum bk_status status;
	size_t i, n;
	bool found = false;

	if (chain < 0)
		return (call_shard_owner(s, ledger_id, m));
	if (call_chain_is_lost(s, chain))
		return (NULL);
	if ((name = call_chain_name(s, chain)) == NULL)
		return ("a name that cannot be read");
	if ((status = call_places(s, name, &places, &n)) != BK_OK)
		return (status == BK_ENONAME ? NULL : name);
	for (i = 0; i < n; i++)
		found = found || places[i].ledger_id == ledger_id;
	free(places);
	return (found ? name : NULL);
}

enum bk_status
call_owner(struct bk_session *s, int64_t ledger_id, const char **owner)
{
	struct bk_ledger_meta m;
	int32_t version;
	enum bk_status status = call_read(s, ledger_id, &m, &version);

	if (status != BK_OK)
		return (status);
	*owner = owner_by(s, ledger_id, &m);
	bk_ledger_meta_fini(&m);
	return (BK_OK);
}

void
call_holder(const char *holder, char out[CALL_HOLDER])
{
	bk_holder_text(holder, out);
	if (bk_holder_dead(holder))
		(void)strlcat(out, ", gone", CALL_HOLDER);
}
