/* report.c - probes the gate's own ZooKeeper for "bk-ledger status" and the scripts. */
#include "bk-bookied/bk-gate/report.h"

#include "base/xalloc.h"
#include "meta/store/meta.h"
#include "meta/zk/zk_hosts.h"

#include <stdlib.h>

#define POLL (5 * BK_MS)

struct gate_report {
	struct bk_zk_hosts *hosts; /* NULL for an embedded store. */
	struct bk_timer *timer;
	bool wants_session;
	gate_report_cb *done;
	void *arg;
};

void
gate_report_cancel(struct gate_report *r)
{
	if (r == NULL)
		return;
	bk_zk_hosts_free(r->hosts);
	bk_timer_free(r->timer);
	free(r);
}

static enum bk_gate_store
classify(const struct bk_zk_member *m)
{
	if (m->failure[0] == '\0')
		return (BK_GATE_ZK_SERVING);
	if (m->has_no_quorum)
		return (BK_GATE_ZK_NO_QUORUM);
	return (m->is_stopped ? BK_GATE_ZK_STOPPED : BK_GATE_ZK_FAILING);
}

/* Return the results once all probes have ended, and NULL until then. */
static struct bk_zk_member *
collect(struct gate_report *r)
{
	struct bk_zk_survey survey;
	size_t n;

	bk_zk_hosts_inspect(r->hosts, r->wants_session);
	survey = bk_zk_hosts_survey(r->hosts);
	return (survey.resolving || survey.probing ?
		NULL :
		bk_zk_hosts_members(r->hosts, &n));
}

static void
poll_probes(void *arg)
{
	struct gate_report *r = arg, copy = *r;
	struct bk_gate_frame f = {.type = BK_GATE_REPORT,
	    .version = BK_GATE_VERSION,
	    .store = BK_GATE_EMBEDDED};
	struct bk_zk_member *own = NULL;

	if (r->hosts != NULL) {
		if ((own = collect(r)) == NULL) {
			bk_timer_set(r->timer, POLL);
			return;
		}
		f.store = classify(own);
		f.why = own->failure;
		f.digests = own->digests;
	}
	gate_report_cancel(r);
	copy.done(copy.arg, &f);
	free(own);
}

static void
on_resolved(void *arg)
{
	bk_timer_set(((struct gate_report *)arg)->timer, 0);
}

struct gate_report *
gate_report_new(struct bk_loop *loop, const char *cluster,
    const struct bk_gate_frame *probe, gate_report_cb *done, void *arg)
{
	struct gate_report *r = xmalloc(sizeof(*r));
	struct bk_cluster_uri uri;
	const char *why;
	bool is_zookeeper;

	if (bk_cluster_uri_parse(cluster, &uri, &why) == -1) {
		free(r);
		return (NULL);
	}
	*r = (struct gate_report){.timer = xnonnull(
				      bk_timer_new(loop, poll_probes, r)),
	    .wants_session = probe->digests.wants_session,
	    .done = done,
	    .arg = arg};
	if ((is_zookeeper = uri.kind == BK_CLUSTER_ZK)) {
		uri.hosts[strcspn(uri.hosts, ",")] = '\0';
		r->hosts = bk_zk_hosts_new(loop, uri.hosts, on_resolved, r);
	}
	bk_cluster_uri_fini(&uri);
	if (is_zookeeper && r->hosts == NULL) {
		gate_report_cancel(r);
		return (NULL);
	}
	bk_timer_set(r->timer, 0);
	return (r);
}
