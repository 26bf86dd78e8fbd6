/*
 * cluster_uri.c - parse a cluster URI, which has one of these forms:
 * 	zk://HOST[:PORT]{,HOST[:PORT]}/ROOT
 * 	zk+LAYOUT://HOST[:PORT]{;HOST[:PORT]}/ROOT
 * 	metadata-store:zk:HOST[:PORT]{,HOST[:PORT]}[/CHROOT][?OPTIONS]
 * 	bk://HOST[:PORT]{,HOST[:PORT]}
 * 	local:DIR
 */
#include "base/buf.h"
#include "meta/store/meta.h"
#include "with_zookeeper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ZK_PORT "2181"
#define GATE_PORT "3180"
#define PULSAR_SCHEME "metadata-store:"
#define HOSTS_MAX 64
#define HOST_MAX 255
#define TEXT_MAX 20000

static const char *const layouts[] = {"flat", "hierarchical",
    "longhierarchical", "ms", NULL};

static bool
is_word(const char *text, size_t len, const char *word)
{
	return (strlen(word) == len && strncasecmp(text, word, len) == 0);
}

/* Parse the text between "zk" and "://" in a URI: "+LAYOUT", "+null" or
 * nothing. The last two accept any layout. Anything after a second "+" is
 * ignored. */
static int
parse_layout(const char *text, size_t len, struct bk_cluster_uri *uri,
    const char **why)
{
	const char *plus;

	if (len == 0)
		return (0);
	text++;
	len--;
	plus = memchr(text, '+', len);
	if (plus != NULL)
		len = (size_t)(plus - text);
	if (is_word(text, len, "null"))
		return (0);
	for (size_t i = 0; layouts[i] != NULL; i++) {
		if (is_word(text, len, layouts[i])) {
			uri->layout = strdup(layouts[i]);
			*why = "out of memory";
			return (uri->layout == NULL ? -1 : 0);
		}
	}
	*why = "unknown layout after zk+: expected flat, hierarchical, "
	       "longhierarchical, ms or null";
	return (-1);
}

static bool
host_valid(const char *host, size_t len)
{
	static const char allowed[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";

	return (len > 0 && len <= HOST_MAX && strspn(host, allowed) >= len);
}

static bool
v6_valid(const char *host, size_t len)
{
	return (len > 0 && len <= HOST_MAX &&
	    strspn(host, "0123456789abcdefABCDEF:.%") >= len);
}

static bool
port_valid(const char *port, size_t len)
{
	return (len > 0 && len <= 5 && strspn(port, "0123456789") >= len &&
	    atoi(port) > 0 && atoi(port) <= 65535);
}

/* Parse "host", "host:port", "[v6]" or "[v6]:port" and append it to hosts,
 * adding the default port if it has none. */
static int
parse_host(const char *text, size_t len, const char *default_port,
    struct bk_buf *hosts, const char **why)
{
	const char *end = text + len, *port;
	bool valid;

	*why = "invalid host: expected a host name, an IPv4 address or an "
	       "IPv6 address in brackets";
	if (len > 0 && text[0] == '[') {
		port = memchr(text, ']', len);
		if (port == NULL)
			return (-1);
		port++;
		valid = v6_valid(text + 1, (size_t)(port - text) - 2);
	} else {
		port = memchr(text, ':', len);
		if (port == NULL)
			port = end;
		valid = host_valid(text, (size_t)(port - text));
	}
	if (!valid)
		return (-1);
	if (port != end) {
		*why = "invalid port: expected a number from 1 to 65535";
		if (*port != ':' ||
		    !port_valid(port + 1, (size_t)(end - port) - 1))
			return (-1);
	}
	*why = "out of memory";
	if (bk_buf_len(hosts) > 0 && bk_buf_put(hosts, ",", 1) != 0)
		return (-1);
	if (bk_buf_put(hosts, text, len) != 0)
		return (-1);
	if (port == end)
		return (bk_buf_printf(hosts, ":%s", default_port));
	return (0);
}

/* Parse hosts separated by "," or ";". Empty elements are skipped. */
static int
parse_hosts(const char *text, size_t len, struct bk_cluster_uri *uri,
    const char **why)
{
	bool is_gate = uri->kind == BK_CLUSTER_GATE;
	const char *end = text + len;
	struct bk_buf hosts;
	size_t n = 0, step;
	int r = 0;

	if (memchr(text, '@', len) != NULL) {
		*why = is_gate ?
		    "a cluster URI cannot contain credentials; use --key-file" :
		    "a cluster URI cannot contain credentials; use --auth-file";
		return (-1);
	}
	bk_buf_init(&hosts);
	while (r == 0 && text < end) {
		step = strcspn(text, ",;");
		if (step > (size_t)(end - text))
			step = (size_t)(end - text);
		if (step > 0) {
			*why = "too many hosts: the limit is 64";
			r = ++n > HOSTS_MAX ? -1 : 0;
			if (r == 0)
				r = parse_host(text, step,
				    is_gate ? GATE_PORT : ZK_PORT, &hosts, why);
		}
		text += step + (text + step < end);
	}
	if (r == 0) {
		*why = is_gate ? "missing host: expected bk://HOST" :
				 "missing host: expected zk://HOST/ROOT";
		r = n > 0 ? bk_buf_put_u8(&hosts, 0) : -1;
	}
	if (r == 0) {
		*why = "out of memory";
		uri->hosts = strdup((const char *)bk_buf_head(&hosts));
		r = uri->hosts == NULL ? -1 : 0;
	}
	bk_buf_fini(&hosts);
	return (r);
}

static int
set_root(const char *root, struct bk_cluster_uri *uri, const char **why)
{
	if (!bk_meta_path_portable(root)) {
		*why = "invalid ledgers root path: expected a ZooKeeper "
		       "path such as /ledgers";
		return (-1);
	}
	*why = "out of memory";
	uri->root = strdup(root);
	return (uri->root == NULL ? -1 : 0);
}

static int
parse_zk(const char *text, struct bk_cluster_uri *uri, const char **why)
{
	const char *authority = strstr(text, "://"), *root;

	uri->kind = BK_CLUSTER_ZK;
	if (authority == NULL) {
		*why = "missing \"://\": expected zk://HOST/ROOT";
		return (-1);
	}
	if (parse_layout(text, (size_t)(authority - text), uri, why) != 0)
		return (-1);
	authority += 3;
	root = authority + strcspn(authority, "/");
	if (parse_hosts(authority, (size_t)(root - authority), uri, why) != 0)
		return (-1);
	if (root[0] == '\0' || root[1] == '\0') {
		*why = "missing ledgers root path: expected zk://HOST/ROOT, "
		       "such as zk://localhost/ledgers";
		return (-1);
	}
	return (set_root(root, uri, why));
}

/* Parse the URI of Pulsar's metadata driver. Its path is a ZooKeeper chroot,
 * below which the ledgers root is always /ledgers. Its options configure only
 * Pulsar's own client, so they are ignored. */
static int
parse_pulsar(const char *text, struct bk_cluster_uri *uri, const char **why)
{
	char root[2 * BK_PATH_MAX];
	size_t len;

	uri->kind = BK_CLUSTER_ZK;
	if (strncmp(text, "zk:", 3) != 0 || text[3] == '/') {
		*why = "unsupported metadata store: expected "
		       "metadata-store:zk:HOST:PORT";
		return (-1);
	}
	text += 3;
	len = strcspn(text, "/?");
	if (parse_hosts(text, len, uri, why) != 0)
		return (-1);
	text += len;
	len = strcspn(text, "?");
	(void)snprintf(root, sizeof(root), "%.*s/ledgers",
	    len > 1 ? (int)len : 0, text);
	return (set_root(root, uri, why));
}

static int
parse_gate(const char *text, struct bk_cluster_uri *uri, const char **why)
{
	size_t len = strcspn(text, "/");

	uri->kind = BK_CLUSTER_GATE;
	if (text[len] != '\0' && text[len + 1] != '\0') {
		*why = "unexpected path: expected bk://HOST or bk://HOST:PORT";
		return (-1);
	}
	return (parse_hosts(text, len, uri, why) == 0 ?
		set_root("/ledgers", uri, why) :
		-1);
}

static int
parse_local(const char *dir, struct bk_cluster_uri *uri, const char **why)
{
	uri->kind = BK_CLUSTER_LOCAL;
	if (dir[0] == '\0') {
		*why = "missing directory: expected local:DIR";
		return (-1);
	}
	*why = "out of memory";
	uri->dir = strdup(dir);
	uri->root = strdup("/ledgers");
	return (uri->dir == NULL || uri->root == NULL ? -1 : 0);
}

int
bk_cluster_uri_parse(const char *text, struct bk_cluster_uri *uri,
    const char **why)
{
	bool is_zk = strncasecmp(text, "zk:", 3) == 0 ||
	    strncasecmp(text, "zk+", 3) == 0;
	bool is_pulsar =
	    strncasecmp(text, PULSAR_SCHEME, strlen(PULSAR_SCHEME)) == 0;
	int r = -1;

	memset(uri, 0, sizeof(*uri));
	if (strlen(text) > TEXT_MAX)
		*why = "the cluster URI is longer than 20000 bytes";
	else if (!BK_WITH_ZOOKEEPER && (is_zk || is_pulsar))
		*why = "built without ZooKeeper; use local:DIR, or rebuild "
		       "with ZooKeeper's C client 3.7 or later";
	else if (is_zk)
		r = parse_zk(text + 2, uri, why);
	else if (is_pulsar)
		r = parse_pulsar(text + strlen(PULSAR_SCHEME), uri, why);
	else if (strncasecmp(text, "bk://", 5) == 0)
		r = parse_gate(text + 5, uri, why);
	else if (strncasecmp(text, "local:", 6) == 0)
		r = parse_local(text + 6, uri, why);
	else
		*why =
		    "invalid cluster URI: expected bk://HOST, zk://HOST/ROOT or "
		    "local:DIR";
	if (r != 0)
		bk_cluster_uri_fini(uri);
	return (r);
}

void
bk_cluster_uri_fini(struct bk_cluster_uri *uri)
{
	free(uri->hosts);
	free(uri->root);
	free(uri->dir);
	free(uri->layout);
	memset(uri, 0, sizeof(*uri));
}
