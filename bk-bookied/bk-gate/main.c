/* main.c - starts bk-gate, handles its signals and shuts it down. */
#include "base/os/env_list.h"
#include "base/xalloc.h"
#include "bk-bookied/bk-gate/gate.h"
#include "config/keys/trust_config.h"
#include "daemon/admission/follow.h"
#include "daemon/http/web.h"
#include "daemon/process/process.h"
#include "daemon/process/watchdog.h"
#include "daemon/settings/reload.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

static const int signal_numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGUSR1};
#define NSIGNALS (sizeof(signal_numbers) / sizeof(*signal_numbers))

static const struct bk_guards guards = {.daemon = BK_GUARDS_ANY};

struct daemon {
	struct gate gate;
	struct bk_inherited inherited;
	struct bk_sockets sockets, web_sockets;
	struct bk_admission *admission;
	struct bk_web *web;
	struct bk_watchdog *watchdog;
	struct bk_signal *signals[NSIGNALS];
	struct bk_timer *tick;
};

static int
fail(int status, const char *why)
{
	bk_log(BK_LOG_ERROR, "%s", why);
	return (status);
}

static bool
is_servable(const char *cluster)
{
	struct bk_cluster_uri uri;
	const char *why;
	bool result;

	if (cluster == NULL || bk_cluster_uri_parse(cluster, &uri, &why) == -1)
		return (false);
	result =
	    uri.kind != BK_CLUSTER_GATE && strcmp(uri.root, GATE_ROOT) == 0;
	bk_cluster_uri_fini(&uri);
	return (result);
}

/* Without a peers file, every client would have all rights. */
static int
check_settings(const struct bk_common *common)
{
	if (!is_servable(common->cluster))
		return (fail(EX_CONFIG,
		    "a gate serves an embedded metadata store or ZooKeeper; set "
		    "bk-gate.cluster to local:DIR or zk://HOST" GATE_ROOT));
	if (common->key_file == NULL || common->peers_file == NULL)
		return (fail(EX_CONFIG,
		    "a gate needs the settings key-file and peers-file; "
		    "'bk-server keys' creates both"));
	return (EX_OK);
}

static void
list_metrics(void *arg, struct bk_metrics *m)
{
	const struct gate *gate = arg;

	bk_metrics_prefix(m, "bk_gate");
	bk_metrics_gauge(m, "connections", "Open connections.", gate->conns.n);
	bk_metrics_counter(m, "broken_connections",
	    "Connections that were rejected or stalled.", gate->conns.broken);
	bk_metrics_gauge(m, "sessions", "Sessions of clients.",
	    gate->nsessions);
	bk_metrics_counter(m, "expired_sessions",
	    "Sessions that were silent for their timeout.", gate->expiries);
	bk_metrics_gauge(m, "watches", "Watches that clients have set.",
	    gate->nwatches);
	bk_metrics_counter(m, "requests", "Requests to the metadata store.",
	    gate->calls);
	bk_metrics_counter(m, "refusals",
	    "Requests and sessions that a rule or a limit refused.",
	    gate->refusals);
}

static const char *
why_unready(void *arg)
{
	const struct gate *gate = arg;

	return (gate->host == 0 ? "the metadata store is not writable" : NULL);
}

static void
reload(struct daemon *d)
{
	struct gate_options fresh;
	struct bk_common common;

	bk_notify("RELOADING=1");
	if (gate_options_reload(&fresh, &common) == 0 &&
	    check_settings(&common) == EX_OK &&
	    bk_trust_config_reload(&common) == 0) {
		(void)bk_daemon_check_guards(&d->sockets, guards);
		*d->gate.options = fresh;
		bk_conn_set_limit(&d->gate.conns,
		    gate_options_connections(&fresh, d->gate.is_embedded));
		bk_log(BK_LOG_INFO, "configuration reloaded");
	} else {
		bk_reload_report_failure();
	}
	bk_notify("READY=1");
}

static void
on_signal(void *arg, int signo)
{
	struct daemon *d = arg;
	char *text;

	if (signo == SIGHUP) {
		reload(d);
	} else if (signo == SIGUSR1) {
		text = xnonnull(bk_metrics_json(list_metrics, &d->gate));
		(void)fprintf(stderr, "%s\n", text);
		free(text);
	} else {
		bk_log(BK_LOG_INFO, "received signal %d; shutting down", signo);
		bk_loop_stop(d->gate.loop);
	}
}

static void
on_tick(void *arg)
{
	struct daemon *d = arg;

	bk_timer_set(d->tick, GATE_TICK);
	gate_clients_tick(&d->gate);
	gate_sessions_tick(&d->gate);
}

static int
listen_at(struct daemon *d)
{
	const struct bk_daemon_options *o = &d->gate.options->run;
	int status = bk_daemon_bind(o, &d->inherited, BK_GATE_PORT, &d->sockets,
	    &d->web_sockets);

	if (status == EX_OK)
		status = bk_daemon_check_ports_file(o);
	return (status == EX_OK ? bk_daemon_check_guards(&d->sockets, guards) :
				  status);
}

/* Cloned servers may have the same host name. The random part of the id keeps one gate from
 * confirming a revocation for another. */
static struct bk_admission *
follow_admissions(struct gate *gate, struct bk_trust *trust)
{
	char host[256] = "", id[sizeof(host) + sizeof(" (12345678)")];
	char dir[PATH_MAX];

	(void)gethostname(host, sizeof(host) - 1);
	(void)snprintf(id, sizeof(id), "%s (%08" PRIx32 ")", host,
	    randombytes_random());
	return (bk_admission_follow(gate->store, GATE_ROOT, trust, "gate", id,
	    bk_state_dir("bk-gate", dir)));
}

static int
serve(struct daemon *d)
{
	static const struct bk_web_pages pages = {.metrics = list_metrics,
	    .unready = why_unready};
	struct gate *gate = &d->gate;
	struct bk_loop *loop = gate->loop;
	struct bk_trust *trust;

	if (bk_trust_config_open(&trust) == -1)
		return (EX_CONFIG);
	if ((d->admission = follow_admissions(gate, trust)) == NULL)
		return (EX_OSERR);
	for (size_t i = 0; i < NSIGNALS; i++)
		if ((d->signals[i] = bk_signal_new(loop, signal_numbers[i],
			 on_signal, d)) == NULL)
			return (fail(EX_OSERR, strerror(errno)));
	d->web = bk_web_new(loop, &d->web_sockets, &pages, gate);
	if ((d->web == NULL && errno != 0))
		return (fail(EX_OSERR, strerror(errno)));
	d->tick = xnonnull(bk_timer_new(loop, on_tick, d));
	gate_sessions_init(gate);
	gate_clients_init(gate, trust);
	if (gate_revocations_start(gate) == -1 ||
	    bk_conn_set_listen(&gate->conns, &d->sockets) == -1)
		return (fail(EX_OSERR, strerror(errno)));
	d->watchdog = bk_watchdog_new(loop);
	bk_timer_set(d->tick, GATE_TICK);
	return (bk_daemon_announce(&gate->options->run, &d->sockets, "gate"));
}

static void
finish(struct daemon *d)
{
	gate_revocations_stop(&d->gate);
	gate_clients_close(&d->gate);
	bk_conn_set_fini(&d->gate.conns);
	bk_admission_stop(d->admission);
	bk_web_free(d->web);
	bk_watchdog_free(d->watchdog);
	bk_timer_free(d->tick);
	for (size_t i = 0; i < NSIGNALS; i++)
		bk_signal_free(d->signals[i]);
	gate_store_close(&d->gate);
	bk_sockets_close(&d->sockets);
	bk_sockets_close(&d->web_sockets);
}

static int
run(struct daemon *d)
{
	int status;

	bk_daemon_ignore_signals();
	if (d->gate.options->run.background)
		bk_daemon_fork();
	bk_log_summarize();
	/* Ignore these signals until the event loop handles them. */
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGUSR1, SIG_IGN);
	if ((status = listen_at(d)) == EX_OK &&
	    (status = gate_store_open(&d->gate, d->sockets.names[0])) ==
		EX_OK &&
	    (status = serve(d)) == EX_OK) {
		if (bk_loop_run(d->gate.loop) == -1)
			d->gate.exit_status = fail(EX_OSERR, strerror(errno));
		status = d->gate.exit_status;
		bk_notify("STOPPING=1");
	}
	finish(d);
	return (status);
}

int
main(int argc, char **argv)
{
	static struct gate_options options;
	static struct daemon d = {.gate.options = &options, .gate.lock = -1};
	int status;

	bk_daemon_preinit("bk-gate", &d.inherited);
	gate_options_parse(&options, argc, argv);
	bk_daemon_init(&options.run, &d.inherited);
	if (d.inherited.how == BK_START_INETD_NOWAIT)
		return (fail(EX_CONFIG, "under inetd, a gate needs wait mode"));
	if ((status = check_settings(&bk_common)) == EX_OK)
		status = options.test ? bk_daemon_test(&options.run, guards) :
					run(&d);
	if (status != EX_OK && d.inherited.how == BK_START_INETD_WAIT)
		bk_inetd_reject_pending();
	return (status);
}
