/* presence.c - writes, renews and removes the record of this shipper. */
#include "bk-add/writer/monitor/presence.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/writer/conf/host.h"
#include "bk-add/writer/conf/log_name.h"
#include "bk-add/writer/record/record_text.h"
#include "bk-add/writer/record/service.h"
#include "client/name/named_log.h"
#include "meta/chain/shipper_record.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

/* How often the record is renewed. A run that lasts this long is steady. */
#define PERIOD (10 * BK_SECOND)
/* How long the removal of the record may delay the exit. */
#define REMOVAL_TIMEOUT (5 * BK_SECOND)
/* An input error is found up to one PERIOD late, and is recorded within a minute. */
#define ERROR_GRACE (60 * BK_SECOND - PERIOD)

struct presence {
	struct bk_runtime *s;
	const struct options *o;
	const struct bk_ingest *feed;
	bool (*has_logs)(void *arg);
	input_error_fn *find_error;
	void *arg;
	bool is_lasting; /* True unless the run ends with its input. */

	char id[BK_SHIPPER_ID_SIZE], process[BK_LOCK_OWNER_SIZE];
	char path[BK_PATH_MAX + 1], running[BK_PATH_MAX + 1];
	char *logs;
	struct bk_buf name, error;
	struct bk_shipper_record record;

	struct bk_fiber *keeper;
	struct bk_event wake, left;
	int64_t started, removal_deadline;
	/* The monotonic time since which every check has found an input error, or 0. */
	int64_t error_since;
	/* True once the unit's failed start is no longer on record. */
	bool has_cleared;
	bool has_inherited, has_warned, has_signal, had_logs, lacks_record;
	/* True once the record is to be removed, or written for the last time. */
	bool is_leaving;
};

/* The functions below identify the shipper. */

static void
put_name(struct presence *p)
{
	const char *source = p->o->source;
	char cwd[PATH_MAX] = "", *text;
	bool is_relative = p->o->is_source_path && *source != '/' &&
	    getcwd(cwd, sizeof(cwd)) != NULL;

	while (strncmp(source, "./", 2) == 0)
		source += 1 + strspn(source + 1, "/");
	xasprintf(&text, "%s@%s:%s%s%s", p->logs, host_name(),
	    is_relative && cwd[1] != '\0' ? cwd : "", is_relative ? "/" : "",
	    source);
	record_text_put(&p->name, text);
	free(text);
}

/* A log has one writer, so all its shippers use one id and replace each other's
 * record. With many logs, two shippers can expand one name format to different
 * logs, so the id is derived from the shipper's name instead. */
static bool
identify(struct presence *p)
{
	const struct options *o = p->o;

	p->logs = o->has_many_logs ? log_name_glob(o->name_format, "") :
				     xstrdup(o->target);
	if (p->logs == NULL)
		return (false);
	put_name(p);
	bk_lock_owner_self(0, p->process);
	p->record =
	    (struct bk_shipper_record){.name =
					   (const char *)bk_buf_head(&p->name),
		.host = host_name(),
		.logs = p->logs,
		.process = p->process};
	bk_shipper_record_id(o->has_many_logs ? p->record.name : p->logs,
	    p->id);
	bk_tree_path(&p->s->tree, p->path, BK_SHIPPER_RECORD, p->id);
	bk_tree_path(&p->s->tree, p->running, BK_SHIPPER_RUNNING, p->id);
	return (true);
}

/* The functions below run in the fiber `keeper`. */

/* Continue the record of a dead predecessor, so that a crash loop can be detected. */
static enum bk_status
inherit(struct presence *p)
{
	struct bk_shipper_record old;
	struct bk_node node;
	enum bk_status status =
	    bk_node_get(p->s->meta, p->path, BK_NO_WATCH, &node);

	if (bk_shipper_record_decode(node.data, &old)) {
		p->record.restarts = old.restarts + 1;
		p->record.steady_ms =
		    old.restarts > 0 ? old.steady_ms : node.stat.modified_ms;
	}
	bk_node_fini(&node);
	p->has_inherited = status == BK_OK || status == BK_ENONODE;
	return (p->has_inherited ? BK_OK : status);
}

static enum bk_status
write_record(struct presence *p)
{
	struct bk_buf data = {0};
	enum bk_status status = BK_ENOMEM;

	if (bk_clock_now() - p->started >= PERIOD)
		p->record.restarts = p->record.steady_ms = 0;
	if (bk_shipper_record_encode(&p->record, &data) == 0)
		status = bk_node_set(p->s->meta, p->path, bk_buf_content(&data),
		    BK_ANY_VERSION, NULL);
	if (status == BK_ENONODE)
		status = bk_node_create_path(p->s->meta, p->path,
		    bk_buf_content(&data), BK_NODE_PERSISTENT, NULL);
	bk_buf_fini(&data);
	return (status == BK_EEXIST ? BK_OK : status);
}

/* Create the ephemeral node, unless an earlier session or another process has done so.
 * The watch reports when the node is deleted. */
static enum bk_status
show_running(struct presence *p)
{
	struct bk_meta *m = p->s->meta;
	enum bk_status status = bk_node_exists(m, p->running,
	    (struct bk_watch){bk_watch_signal, &p->wake}, NULL);

	if (status == BK_ENONODE)
		status = bk_node_create(m, p->running, (struct bk_bytes){0},
		    BK_NODE_EPHEMERAL, NULL);
	return (status == BK_EEXIST ? BK_OK : status);
}

static void
check_input(struct presence *p)
{
	char text[INPUT_ERROR_SIZE];

	p->record.input_error = NULL;
	bk_buf_fini(&p->error);
	if (p->find_error == NULL || !p->find_error(p->arg, text))
		p->error_since = 0;
	else if (p->error_since == 0)
		p->error_since = bk_clock_now();
	else if (bk_clock_now() - p->error_since >= ERROR_GRACE) {
		record_text_put(&p->error, text);
		p->record.input_error = (const char *)bk_buf_head(&p->error);
	}
}

/* Return the time until the next renewal. Outages are reported elsewhere. */
static int64_t
renew(struct presence *p)
{
	enum bk_status status;

	if (!p->has_cleared)
		p->has_cleared = service_clear(&p->s->tree) == BK_OK;
	status = p->has_inherited ? BK_OK : inherit(p);
	check_input(p);
	if (status == BK_OK) {
		p->record.has_logs = p->has_logs(p->arg);
		p->had_logs |= p->record.has_logs;
		status = write_record(p);
	}
	if (status == BK_OK)
		status = show_running(p);
	if (status == BK_OK)
		bk_log(BK_LOG_DEBUG, "%s: registered %s logs", p->record.name,
		    p->record.has_logs ? "with" : "without");
	if (status == BK_ENONODE || bk_waiting_can_help(status))
		return (BK_SECOND);
	if (status != BK_OK && status != BK_ECANCELED && status != BK_EMOVED &&
	    !p->has_warned) {
		p->has_warned = true;
		bk_log(BK_LOG_WARNING,
		    "%s: cannot register the shipper, so 'bk-ledger status' cannot "
		    "tell whether it runs: %s",
		    p->o->target, bk_status_text(status));
	}
	return (PERIOD);
}

static void
keep(void *arg)
{
	struct presence *p = arg;
	enum bk_status status = BK_OK;

	while (status != BK_ECANCELED)
		status = bk_event_wait(p->s->env, &p->wake, renew(p));
}

/* A single run only removes a predecessor's record. Looking for that in advance saves a
 * round trip at the exit. */
static void
look_for_record(void *arg)
{
	struct presence *p = arg;

	(void)service_clear(&p->s->tree); /* The next run tries again. */
	p->lacks_record = bk_node_exists(p->s->meta, p->path, BK_NO_WATCH,
			      NULL) == BK_ENONODE;
}

static void
remove_record(void *arg)
{
	struct presence *p = arg;
	enum bk_status status;

	do {
		status = bk_node_exists(p->s->meta, p->path, BK_NO_WATCH, NULL);
		if (status == BK_OK)
			status = bk_shipper_record_remove(&p->s->tree, p->id);
	} while (bk_waiting_can_help(status) &&
	    bk_sleep(p->s->env, BK_SECOND) == BK_OK);
	bk_event_complete(&p->left, status == BK_ENONODE ? BK_OK : status);
}

/* A failure without a log or a dead predecessor has interrupted no shipping, as after a
 * mistake in a new command. Any other failure must leave a record, as must that of a
 * service, whose error message nobody may see. */
static void
record_failed_start(void *arg)
{
	struct presence *p = arg;
	enum bk_status status = p->has_inherited ? BK_OK : inherit(p);
	int64_t id;

	if (status == BK_OK && p->record.restarts == 0 &&
	    !p->o->has_many_logs && !service_is_self()) {
		status = bk_named_log_lookup(&p->s->tree, p->logs, &id);
		p->record.has_logs = true;
	}
	if (status == BK_ENONODE)
		remove_record(p);
	else
		bk_event_complete(&p->left,
		    status == BK_OK ? write_record(p) : status);
}

/* The functions below begin and end the run. */

static void
leave(struct presence *p, void (*last_step)(void *arg))
{
	if (p->is_leaving)
		return;
	p->removal_deadline = bk_clock_now() + REMOVAL_TIMEOUT;
	p->is_leaving =
	    bk_fiber_start(p->s->env, &p->keeper, last_step, p) == BK_OK;
}

static void
presence_free(struct presence *p)
{
	bk_fiber_cancel(&p->keeper);
	bk_meta_unwatch(p->s->meta, bk_watch_signal, &p->wake);
	bk_buf_fini(&p->name);
	bk_buf_fini(&p->error);
	free(p->logs);
	free(p);
}

struct presence *
presence_new(struct bk_runtime *s, const struct options *o,
    const struct bk_ingest *feed, bool (*has_logs)(void *arg), void *arg)
{
	struct presence *p;

	if (o->dry_run || o->source == NULL)
		return (NULL);
	p = xmalloc(sizeof(*p));
	*p = (struct presence){.s = s,
	    .o = o,
	    .feed = feed,
	    .has_logs = has_logs,
	    .arg = arg,
	    .is_lasting = o->follow || o->has_senders,
	    .started = bk_clock_now()};
	if (identify(p) &&
	    bk_fiber_start(s->env, &p->keeper,
		p->is_lasting ? keep : look_for_record, p) == BK_OK)
		return (p);
	presence_free(p);
	return (NULL);
}

void
presence_watch_input(struct presence *p, input_error_fn *find_error)
{
	if (p != NULL)
		p->find_error = find_error;
}

void
presence_update(struct presence *p)
{
	if (p == NULL || !p->is_lasting || p->had_logs || !p->has_logs(p->arg))
		return;
	p->had_logs = true;
	bk_event_signal(&p->wake);
}

/* The removal begins at once, because a supervisor may kill a shipper that then waits too
 * long for the bookies. */
void
presence_signal(struct presence *p)
{
	int signo;

	if (p == NULL || !p->is_lasting)
		return;
	p->has_signal = true;
	signo = bk_ingest_signal(p->feed); /* This is 0 for SIGTERM. */
	if (signo == 0 || signo == SIGINT || signo == SIGHUP)
		leave(p, remove_record);
}

void
presence_end(struct presence *p, int exit_status)
{
	if (p == NULL || p->is_leaving)
		return;
	bk_fiber_cancel(&p->keeper);
	if (!p->is_lasting && exit_status <= EXIT_FAILURE && !p->lacks_record)
		leave(p, remove_record);
	else if (p->is_lasting && !p->had_logs && !p->has_signal)
		leave(p, record_failed_start);
}

void
presence_close(struct presence *p)
{
	enum bk_status status = BK_OK;

	if (p == NULL)
		return;
	if (p->is_leaving)
		status = bk_event_wait(p->s->env, &p->left,
		    MAX(p->removal_deadline - bk_clock_now(), BK_MS));
	if (status != BK_OK && p->has_signal && !p->has_warned)
		bk_log(BK_LOG_WARNING,
		    "%s: cannot record the stop: %s; 'bk-ledger status' may report "
		    "the shipper as dead until it runs again or is dismissed",
		    p->o->target, bk_status_text(status));
	presence_free(p);
}
