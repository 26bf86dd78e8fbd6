/* cluster_uri.c - tests of valid and invalid cluster URIs. */
#include "meta/store/meta.h"
#include "t/lib/tap.h"
#include "with_zookeeper.h"

#include <stdlib.h>

static void
test_zk_uri(const char *text, const char *hosts, const char *root,
    const char *layout)
{
	struct bk_cluster_uri uri;
	const char *why = "";

	tap_case("%s is accepted", text);
	if (!ok(bk_cluster_uri_parse(text, &uri, &why) == 0, "%s is parsed",
		text)) {
		printf("# %s\n", why);
		return;
	}
	is_int(uri.kind, BK_CLUSTER_ZK, "the kind is ZooKeeper");
	is_str(uri.hosts, hosts, "the hosts");
	is_str(uri.root, root, "the root");
	is_str(uri.layout, layout, "the layout");
	ok(uri.dir == NULL, "no directory is set");
	bk_cluster_uri_fini(&uri);
}

static void
test_local_uri(const char *text, const char *dir)
{
	struct bk_cluster_uri uri;
	const char *why = "";

	tap_case("%s is accepted", text);
	if (!ok(bk_cluster_uri_parse(text, &uri, &why) == 0, "%s is parsed",
		text))
		return;
	is_int(uri.kind, BK_CLUSTER_LOCAL, "the kind is local");
	is_str(uri.dir, dir, "the directory");
	is_str(uri.root, "/ledgers", "the default root");
	bk_cluster_uri_fini(&uri);
}

static void
test_gate_uri(const char *text, const char *hosts)
{
	struct bk_cluster_uri uri;
	const char *why = "";

	tap_case("%s is accepted", text);
	if (!ok(bk_cluster_uri_parse(text, &uri, &why) == 0, "%s is parsed",
		text))
		return;
	is_int(uri.kind, BK_CLUSTER_GATE, "the kind is a gate");
	is_str(uri.hosts, hosts, "the hosts");
	is_str(uri.root, "/ledgers", "the default root");
	bk_cluster_uri_fini(&uri);
}

static void
test_invalid_uri(const char *text, const char *reason)
{
	struct bk_cluster_uri uri;
	const char *why = "";

	tap_case("\"%.40s\" is rejected", text);
	ok(bk_cluster_uri_parse(text, &uri, &why) == -1, "parsing fails");
	ok(strncmp(why, reason, strlen(reason)) == 0,
	    "the message \"%s\" starts with \"%s\"", why, reason);
	ok(uri.hosts == NULL && uri.dir == NULL && uri.root == NULL,
	    "the result holds no memory");
}

static void
test_long_uri(void)
{
	char *text = malloc(30001);

	memset(text, 'x', 30000);
	memcpy(text, "local:", 6);
	text[30000] = '\0';
	test_invalid_uri(text, "the cluster URI is longer");
	free(text);
}

static void
test_too_many_hosts(void)
{
	char text[1000] = "zk://";

	for (int i = 0; i < 65; i++)
		strcat(text, "h,");
	strcat(text, "/l");
	test_invalid_uri(text, "too many hosts");
}

static void
test_zk_uris(void)
{
	test_zk_uri("zk://h/ledgers", "h:2181", "/ledgers", NULL);
	test_zk_uri("zk://h1:2181,h2:2182/ledgers", "h1:2181,h2:2182",
	    "/ledgers", NULL);
	test_zk_uri("zk+hierarchical://zk1:2181;zk2;zk3:99/a/b",
	    "zk1:2181,zk2:2181,zk3:99", "/a/b", "hierarchical");
	test_zk_uri("ZK+LongHierarchical+more://h/l", "h:2181", "/l",
	    "longhierarchical");
	test_zk_uri("zk+flat://h/l", "h:2181", "/l", "flat");
	test_zk_uri("zk+null://h/l", "h:2181", "/l", NULL);
	test_zk_uri("zk://a,,b;/l", "a:2181,b:2181", "/l", NULL);
	test_zk_uri("zk://[::1],[fd00::2]:1/l", "[::1]:2181,[fd00::2]:1", "/l",
	    NULL);
	test_zk_uri("zk://10.0.0.1:65535/l", "10.0.0.1:65535", "/l", NULL);
	test_zk_uri("metadata-store:zk:a:1;b,c", "a:1,b:2181,c:2181",
	    "/ledgers", NULL);
	test_zk_uri("metadata-store:zk:h/", "h:2181", "/ledgers", NULL);
	test_zk_uri("metadata-store:zk:h?a=/b", "h:2181", "/ledgers", NULL);
	test_zk_uri("metadata-store:zk:h/p/q?a=b", "h:2181", "/p/q/ledgers",
	    NULL);
	test_invalid_uri("metadata-store:oxia://h/l", "unsupported metadata");
	test_invalid_uri("metadata-store:zk://h/l", "unsupported metadata");
	test_invalid_uri("metadata-store:zk:", "missing host");
	test_invalid_uri("metadata-store:zk:h/..", "invalid ledgers root path");
	test_invalid_uri("zk:h/l", "missing \"://\"");
	test_invalid_uri("zk+://h/l", "unknown layout");
	test_invalid_uri("zk+legacyhierarchical://h/l", "unknown layout");
	test_invalid_uri("zk:///l", "missing host");
	test_invalid_uri("zk://,/l", "missing host");
	test_invalid_uri("zk://h", "missing ledgers root path");
	test_invalid_uri("zk://h/", "missing ledgers root path");
	test_invalid_uri("zk://h/l/", "invalid ledgers root path");
	test_invalid_uri("zk://h//l", "invalid ledgers root path");
	test_invalid_uri("zk://h/../l", "invalid ledgers root path");
	test_invalid_uri("zk://h:/l", "invalid port");
	test_invalid_uri("zk://h:0/l", "invalid port");
	test_invalid_uri("zk://h:65536/l", "invalid port");
	test_invalid_uri("zk://h:2181x/l", "invalid port");
	test_invalid_uri("zk://u@h/l", "a cluster URI cannot contain");
	test_invalid_uri("zk://h h/l", "invalid host");
	test_invalid_uri("zk://[::1/l", "invalid host");
	test_invalid_uri("zk://[]/l", "invalid host");
	test_invalid_uri("zk://[::1]2/l", "invalid port");
	test_invalid_uri("zk://::1/l", "invalid host");
	test_too_many_hosts();
}

int
main(void)
{
	if (BK_WITH_ZOOKEEPER)
		test_zk_uris();
	else
		test_invalid_uri("zk://h/l", "built without ZooKeeper");
	test_local_uri("local:/var/lib/bk", "/var/lib/bk");
	test_local_uri("LOCAL:here", "here");
	test_gate_uri("bk://one", "one:3180");
	test_gate_uri("BK://one:1,[::1]/", "one:1,[::1]:3180");
	test_invalid_uri("bk://", "missing host");
	test_invalid_uri("bk://one/ledgers", "unexpected path");
	test_invalid_uri("", "invalid cluster URI");
	test_invalid_uri("zk", "invalid cluster URI");
	test_invalid_uri("zks://h/l", "invalid cluster URI");
	test_invalid_uri("etcd://h/l", "invalid cluster URI");
	test_invalid_uri("local:", "missing directory");
	test_long_uri();
	return (tap_done());
}
