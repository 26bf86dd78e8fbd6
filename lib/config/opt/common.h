/*
 * common.h - the options that all programs share. Every option table ends with
 * them:
 *
 *	struct bk_opt opts[] = {
 *	    {'0', "null", BK_OPT_FLAG, .value = &null, ...},
 *	    BK_COMMON_OPTS,
 *	    BK_OPT_END,
 *	};
 */
#ifndef BK_COMMON_H
#define BK_COMMON_H

#include "config/opt/opt.h"
#include "crypto/tls.h"

struct bk_common {
	/* The file from -C, which is read instead of the default config
	 * files. */
	const char *config;
	const char *instance;  /* From --instance of bk-bookied, or NULL. */
	const char *cluster;   /* Cluster URI, or NULL for the local cluster. */
	const char *auth_file; /* File with ZooKeeper credentials, or NULL. */
	const char *key_file;  /* File with this program's key, or NULL. */
	const char *peers_file;
	const char *compression; /* "zstd", "none", or NULL for zstd. */
	/* Size limit in bytes of a bookie request or response; 0 for the
	 * default. */
	int64_t max_frame;
	struct bk_tls_config tls;
	bool quiet;
	int verbose;
	bool help, version, complete;
};

extern struct bk_common bk_common;

/* Return whether the setting "compression" is "none". */
bool bk_common_uncompressed(void);

/* clang-format off */
/* These two parts fill the struct bk_common `c`. */
#define BK_BOOKIE_OPTS(c) \
	{0, "tls-ca", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).tls.ca, .arg = "FILE", \
	    .help = "use TLS to bookies, and trust the CAs in FILE"}, \
	{0, "tls-cert", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).tls.cert, .arg = "FILE", \
	    .help = "read this program's TLS certificate from FILE"}, \
	{0, "tls-key", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).tls.key, .arg = "FILE", \
	    .help = "read the key of the TLS certificate from FILE"}, \
	{0, "max-frame-size", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).max_frame, .arg = "SIZE", \
	    .help = "size limit of a bookie request or response"}
#define BK_CLUSTER_OPTS(c) \
	{'C', "config", BK_OPT_TEXT, .value = &(c).config, \
	    .arg = "FILE", .help = "read settings from FILE only", \
	    .env = "BK_CONFIG"}, \
	{0, "cluster", BK_OPT_TEXT, BK_OPT_CONFIG, \
	    .value = &(c).cluster, .arg = "URI", \
	    .help = "bk://HOST, zk://HOST,.../ROOT or local:DIR", \
	    .env = "BK_CLUSTER"}, \
	{0, "auth-file", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).auth_file, .arg = "FILE", \
	    .help = "read the ZooKeeper USER:PASSWORD from FILE"}, \
	{0, "key-file", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).key_file, .arg = "FILE", \
	    .help = "read this program's key (see --keygen) from FILE"}, \
	{0, "peers-file", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).peers_file, .arg = "FILE", \
	    .help = "read the keys and rights of peers from FILE"}, \
	{0, "compression", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(c).compression, .arg = "NAME", \
	    .help = "compression of entries: zstd or none"}

#define BK_COMMON_OPTS BK_BOOKIE_OPTS(bk_common), BK_COMMON_OPTS_WITHOUT_TLS
/* The common options without the TLS options. Programs that connect only to
 * hubs use these, because hubs do not support TLS. */
#define BK_COMMON_OPTS_WITHOUT_TLS \
	BK_CLUSTER_OPTS(bk_common), \
	{'q', "quiet", BK_OPT_FLAG, .value = &bk_common.quiet, \
	    .help = "log errors only"}, \
	{'v', "verbose", BK_OPT_COUNT, .value = &bk_common.verbose, \
	    .help = "log more detail; -vv adds debug messages"}, \
	{'h', "help", BK_OPT_FLAG, BK_OPT_HIDDEN, .value = &bk_common.help, \
	    .help = "print this help"}, \
	{'V', "version", BK_OPT_FLAG, BK_OPT_HIDDEN, \
	    .value = &bk_common.version, \
	    .help = "print the version and the supported formats"}, \
	{0, "complete", BK_OPT_FLAG, BK_OPT_HIDDEN, \
	    .value = &bk_common.complete, \
	    .help = "print candidates for shell completion"}
/* clang-format on */

#endif
