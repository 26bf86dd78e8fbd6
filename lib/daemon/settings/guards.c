/* guards.c - warns about security settings that have no effect. */
#include "daemon/settings/guards.h"

#include "base/file/shared_dir.h"
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "daemon/settings/advertise.h"
#include "loop/core/addr.h"

#include <string.h>
#include <sys/stat.h>

static const struct bk_host every_host = {.text = "*.*.*.*"};

bool
bk_guards_is_setting(const char *name)
{
	return (strcmp(name, "key-file") == 0 ||
	    strcmp(name, "peers-file") == 0 || strncmp(name, "tls-", 4) == 0);
}

/* The functions below check the peers file. */

static bool
has_right(const struct bk_peer_line *line, enum bk_right right)
{
	return (line->rights.n > 0 &&
	    (bk_rights_allow(&line->rights, right, (struct bk_bytes){0}) ||
		bk_rights_by_name(&line->rights, right)));
}

/* Return whether every client that `line` describes gets the rights of `other`
 * instead. Both lines are of the same kind. */
static bool
is_shadowed(const struct bk_peer_line *line, const struct bk_peer_line *other)
{
	if (line->kind == BK_PEER_PLAIN)
		return (bk_host_covers(&other->host, &line->host) &&
		    (other < line ? !bk_peer_line_overrides(line, other) :
				    bk_peer_line_overrides(other, line)));
	if (other > line)
		return (false);
	if (line->kind == BK_PEER_TLS)
		return (bk_name_matches(other->name, line->name));
	/* A line without rights may repeat a key under another name, which
	 * outgoing connections use. */
	return (memcmp(line->key, other->key, sizeof(line->key)) == 0 &&
	    (line->rights.n > 0 || strcmp(line->name, other->name) == 0));
}

static void
check_shadowing(const struct bk_trust *t, const struct bk_peer_line *line)
{
	size_t n;
	const struct bk_peer_line *other = bk_trust_lines(t, &n);

	for (; n > 0; other++, n--) {
		if (other == line || other->kind != line->kind ||
		    !is_shadowed(line, other))
			continue;
		if (!bk_rights_include(&line->rights, &other->rights) ||
		    !bk_rights_include(&other->rights, &line->rights))
			bk_log(BK_LOG_WARNING,
			    "%s:%u: these rights never apply, because the "
			    "peer gets those of line %u; merge or reorder "
			    "the two lines",
			    bk_trust_file(t), line->number, other->number);
		return;
	}
}

/* Return the first "plain" line that admits all of `hosts`, or NULL. */
static const struct bk_peer_line *
find_plain(const struct bk_trust *t, const struct bk_host *hosts)
{
	size_t n;
	const struct bk_peer_line *line = bk_trust_lines(t, &n);

	for (; n > 0; line++, n--)
		if (line->kind == BK_PEER_PLAIN &&
		    bk_host_covers(&line->host, hosts))
			return (line);
	return (NULL);
}

/* Return whether the peer of `line` escapes its limits if it omits its key or
 * certificate, and so gets the rights of `anonymous`. */
static bool
can_escape(const struct bk_peer_line *line,
    const struct bk_peer_line *anonymous)
{
	const struct bk_rights *own = &line->rights, *all = &anonymous->rights;
	const struct bk_bytes any_name = {0};

	for (enum bk_right r = BK_MAY_ADD; r < BK_NRIGHTS; r++)
		if (bk_rights_by_name(own, r) &&
		    !bk_rights_allow(own, r, any_name) &&
		    bk_rights_allow(all, r, any_name))
			return (true);
	return (bk_rights_include(all, own) && !bk_rights_include(own, all));
}

static void
check_escape(const struct bk_trust *t, const struct bk_peer_line *line)
{
	const struct bk_peer_line *anonymous =
	    find_plain(t, *line->host.text != '\0' ? &line->host : &every_host);

	if (anonymous != NULL && can_escape(line, anonymous))
		bk_log(BK_LOG_WARNING,
		    "%s:%u: these rights do not confine the peer, because line "
		    "%u grants it more without a key or certificate; restrict "
		    "that line",
		    bk_trust_file(t), line->number, anonymous->number);
}

/* Return why a line cannot match the clients that it is meant for, or NULL. A
 * line that lists no rights may be meant only for outgoing connections. */
static const char *
why_unmatched(const struct bk_guards *g, const struct bk_tls_config *tls,
    const struct bk_peer_line *line)
{
	if (line->kind == BK_PEER_PLAIN && *line->host.text == '\0' &&
	    (line->rights.n > 0 || strchr(line->name, '/') != NULL))
		return ("this line matches no client; name unencrypted clients "
			"by a numeric address without a port, or by a pattern "
			"such as 10.0.7.*, and not by a host name or CIDR");
	if (line->kind != BK_PEER_TLS)
		return (NULL);
	if (g->daemon != BK_GUARDS_BOOKIE &&
	    (has_right(line, BK_MAY_PUBLISH) ||
		has_right(line, BK_MAY_SUBSCRIBE)))
		return ("this line matches no client of a hub, because hubs do "
			"not accept TLS; list the client's public key");
	if (g->daemon == BK_GUARDS_BOOKIE &&
	    (tls->cert == NULL || tls->ca == NULL) &&
	    (line->rights.n > 0 || strchr(line->name, ':') == NULL))
		return (
		    "this line matches no client, because the bookie needs "
		    "--tls-cert and --tls-ca to verify client certificates");
	return (NULL);
}

static void
check_peers(const struct bk_guards *g, const struct bk_trust *t,
    const struct bk_tls_config *tls)
{
	const struct bk_peer_line *line;
	const char *file = bk_trust_file(t), *why;
	struct stat st;
	size_t n;

	if (stat(file, &st) == 0 && S_ISREG(st.st_mode) &&
	    (st.st_mode & S_IWOTH) != 0)
		bk_log(BK_LOG_WARNING,
		    "%s: every user can change the peers file; run chmod o-w "
		    "on it",
		    file);
	for (line = bk_trust_lines(t, &n); n > 0; line++, n--) {
		if ((why = line->mistake) != NULL ||
		    (why = why_unmatched(g, tls, line)) != NULL)
			bk_log(BK_LOG_WARNING, "%s:%u: %s", file, line->number,
			    why);
		check_shadowing(t, line);
		if (line->kind != BK_PEER_PLAIN && line->rights.n > 0 &&
		    !tls->client_auth)
			check_escape(t, line);
	}
}

/* The functions below check the other settings. */

static void
check_bookie_tls(const struct bk_guards *g, const struct bk_tls *tls)
{
	char host[256];
	uint16_t port = 1;
	bool has_host = g->advertise != NULL &&
	    bk_advertise_parse(g->advertise, host, sizeof(host), &port) == 0;

	if (bk_tls_config(tls)->cert == NULL)
		bk_log(BK_LOG_WARNING,
		    "--tls-ca has no effect on a bookie without --tls-cert; "
		    "the bookie does not accept TLS");
	else if (!bk_tls_lists_host(tls, has_host ? host : NULL))
		bk_log(BK_LOG_WARNING,
		    "%s: the certificate's subjectAltName does not list the "
		    "advertised host; issue a certificate that does",
		    bk_tls_config(tls)->cert);
}

/* Return whether the configuration files require TLS of a bookie's clients.
 * Only bk-bookied has these two options, so they are not in bk_common. */
static bool
files_require_tls(void)
{
	bool only = false, client_auth = false;
	struct bk_opt opts[] = {
	    {0, "tls-only", BK_OPT_FLAG, BK_OPT_CONFIG, .value = &only},
	    {0, "tls-client-auth", BK_OPT_FLAG, BK_OPT_CONFIG,
		.value = &client_auth},
	    BK_OPT_END,
	};

	return (bk_config_apply(&(struct bk_program){.opts = opts},
		    "bk-bookied") == 0 &&
	    (only || client_auth));
}

static bool
limits_clients(const struct bk_trust *t, const struct bk_tls_config *tls)
{
	size_t n;
	const struct bk_peer_line *line = bk_trust_lines(t, &n);

	for (; n > 0; line++, n--)
		if (line->rights.n > 0)
			return (true);
	return (tls->only || tls->client_auth);
}

static bool
has_only_unix_sockets(const struct bk_guards *g)
{
	for (size_t i = 0; i < g->nlisten; i++)
		if (bk_addr_unix_path(g->listen[i]) == NULL)
			return (false);
	return (g->nlisten > 0);
}

/* A TCP connection carries no group ids, so the mode of a shared metadata store
 * does not restrict it. */
static void
check_shared_store(const struct bk_guards *g, const struct bk_trust *trust,
    const struct bk_tls_config *tls)
{
	const char *cluster = bk_common.cluster;

	if (g->nlisten > 0 && !has_only_unix_sockets(g) &&
	    bk_trust_file(trust) == NULL && !tls->client_auth &&
	    cluster != NULL && strncmp(cluster, "local:", 6) == 0 &&
	    bk_shared_dir_at(cluster + 6))
		bk_log(BK_LOG_WARNING,
		    "the daemon listens on a TCP port, which also admits "
		    "clients outside the group of the metadata store; use "
		    "Unix sockets, or set key-file and peers-file");
}

int
bk_guards_check(const struct bk_guards *g, const struct bk_trust *trust,
    enum bk_severity dates)
{
	static const struct bk_tls_config no_tls;
	const struct bk_tls *tls = bk_trust_tls(trust);
	const struct bk_tls_config *config =
	    tls != NULL ? bk_tls_config(tls) : &no_tls;
	char why[BK_TLS_WHY];

	if (bk_trust_file(trust) != NULL)
		check_peers(g, trust, config);
	if (g->daemon == BK_GUARDS_HUB && !has_only_unix_sockets(g) &&
	    (bk_trust_file(trust) == NULL ||
		find_plain(trust, &every_host) != NULL) &&
	    files_require_tls())
		bk_log(BK_LOG_WARNING,
		    "tls-only and tls-client-auth do not apply to hubs, so "
		    "this hub serves its clients unencrypted; give it a key "
		    "file, and a peers file without '* plain'");
	if (has_only_unix_sockets(g) && limits_clients(trust, config))
		bk_log(BK_LOG_WARNING,
		    "the daemon listens only on Unix sockets, whose clients "
		    "have all rights regardless of the peers file and the TLS "
		    "settings");
	check_shared_store(g, trust, config);
	if (tls == NULL)
		return (0);
	if (g->daemon == BK_GUARDS_BOOKIE)
		check_bookie_tls(g, tls);
	if (bk_tls_has_revocation_list(tls))
		bk_log(BK_LOG_WARNING,
		    "%s: certificate revocation lists are ignored; to exclude "
		    "a peer, remove it from the peers file or replace the CA",
		    config->ca);
	if (bk_tls_check_dates(tls, why) == 0)
		return (0);
	bk_log(dates, "%s", why);
	return (-1);
}
