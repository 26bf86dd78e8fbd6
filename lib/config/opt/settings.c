/*
 * settings.c - the table of all settings that a config file may contain. With
 * one table, all programs can share a file and still reject a misspelled name.
 * Options that apply to a single run are not settings. The strings in the table
 * are part of the output of "bk-ledger config".
 */
#include "config/opt/config.h"

#include "base/text/text.h"
#include "config/opt/suggest.h"
#include "crypto/digest.h"
#include "env/env.h"
#include "meta/hub/hub_tree.h"

#include <stdio.h>
#include <strings.h>

#define MIB (INT64_C(1) << 20)

const struct bk_setting bk_settings[] = {
    {"ack-quorum", "2", "bk-add bk-ledger hub-relay",
	"number of bookies that must sync an entry before it is acknowledged",
	BK_OPT_INT, 1, BK_ENSEMBLE_MAX},
    {"advertise", "the bound address", "bk-bookied hub-relay",
	"address that clients use to reach this daemon", BK_OPT_TEXT, 0, 0},
    {"auth-file", "none", "all",
	"file with the ZooKeeper credentials, as USER:PASSWORD", BK_OPT_TEXT, 0,
	0},
    {"ballast", "64M; embedded 1M", "bk-bookied",
	"disk space that is reserved for compaction on a full data disk; "
	"the default is lower on a small disk",
	BK_OPT_SIZE, 0, 0},
    {"cluster", "local:${XDG_STATE_HOME:-~/.local/state}/bk/store", "all",
	"URI of the metadata store", BK_OPT_TEXT, 0, 0},
    {"compact-rate", "64M", "bk-bookied",
	"limit on the bytes per second that compaction copies; 0 is unlimited",
	BK_OPT_SIZE, 0, 0},
    {"compression", "zstd",
	"bk-add bk-bookied bk-ledger hub-pub hub-relay hub-sub",
	"compression of entries and messages: zstd or none", BK_OPT_TEXT, 0, 0},
    {"data", "the state directory", "bk-bookied",
	"directory for entry logs and indexes; may be repeated; "
	"defaults to journal if that is set",
	BK_OPT_LIST, 0, 0},
    {"digest", "crc32c", "bk-add bk-ledger",
	"checksum type for the entries of new ledgers", BK_OPT_TEXT, 0, 0},
    {"disk-full", "95", "bk-bookied",
	"disk usage in percent at which a bookie becomes read-only", BK_OPT_INT,
	1, 100},
    {"disk-resume", "5 below disk-full", "bk-bookied",
	"disk usage in percent below which a bookie becomes writable again",
	BK_OPT_INT, 1, 100},
    {"ensemble", "3; embedded 2", "bk-add bk-ledger hub-relay",
	"number of bookies over which a ledger is spread", BK_OPT_INT, 1,
	BK_ENSEMBLE_MAX},
    {"gc-interval", "10m", "bk-bookied",
	"interval between the checks for deleted ledgers; "
	"the default is at most a third of idle-exit",
	BK_OPT_TIME, BK_MS, 0},
    {"host", "the machine's host name", "bk-add",
	"host name for %h and for the positions of files", BK_OPT_TEXT, 0, 0},
    {"hub", "those of the cluster", "hub-pub hub-sub hub-relay",
	"addresses of the hubs that a client contacts first", BK_OPT_TEXT, 0,
	0},
    {"id", "the advertised address", "bk-bookied",
	"unique id of the bookie in its cluster", BK_OPT_TEXT, 0, 0},
    {"idle-exit", "never", "bk-bookied hub-relay",
	"time without clients after which a daemon exits; "
	"the daemons that a tool starts use 30s",
	BK_OPT_TIME, BK_MS, 0},
    {"journal", "the state directory", "bk-bookied",
	"directory for the bookie's write-ahead log; may be repeated; "
	"defaults to data if that is set",
	BK_OPT_LIST, 0, 0},
    {"journal-size", "64M", "bk-bookied",
	"maximum size of one file of the bookie's journal", BK_OPT_SIZE, MIB,
	0},
    {"keep-size", "none", "bk-add", "number of bytes that a new log retains",
	BK_OPT_SIZE, 0, 0},
    {"keep-time", "none", "bk-add",
	"time for which a new log retains its entries", BK_OPT_TIME, 0, 0},
    {"key-file", "none", "all",
	"file with this program's private key for encrypted connections",
	BK_OPT_TEXT, 0, 0},
    {"ledger-size", "32M", "hub-relay",
	"size at which a shard's log starts a new ledger", BK_OPT_SIZE, 1024,
	1024 * MIB},
    {"listen", "3181; gate 3180; hub 4080", "bk-bookied bk-gate hub-relay",
	"address on which a daemon accepts connections; may be repeated",
	BK_OPT_LIST, 0, 0},
    {"log-time", "no", "bk-bookied bk-gate hub-relay",
	"begin each log message with the time", BK_OPT_FLAG, 0, 0},
    {"lossy", "no", "hub-pub",
	"publish a message even if its topic has no subscriber and no retention rule",
	BK_OPT_FLAG, 0, 0},
    {"max-connections", "10000", "bk-bookied bk-gate hub-relay",
	"limit on open client connections; further clients wait", BK_OPT_INT, 1,
	INT_MAX},
    {"max-frame-size", "5253120",
	"bk-add bk-read bk-ledger bk-bookied hub-relay",
	"size limit of a bookie request or response", BK_OPT_SIZE, BK_FRAME_MIN,
	BK_FRAME_MAX},
    {"memory", "64M", "bk-bookied hub-relay",
	"size of a bookie's write buffer or a hub's cache; the default is lower in a small cgroup",
	BK_OPT_SIZE, MIB, 0},
    {"metrics", "none", "bk-bookied bk-gate hub-relay",
	"address of the HTTP server for metrics and health checks", BK_OPT_TEXT,
	0, 0},
    {"password-file", "none", "bk-add bk-read bk-ledger",
	"file with the ledger password", BK_OPT_TEXT, 0, 0},
    {"peer", "none", "hub-relay",
	"remote region to link to, as NAME=ADDRESS; may be repeated",
	BK_OPT_LIST, 0, 0},
    {"peer-address", "the advertised address", "hub-relay",
	"address that remote regions use to reach this hub", BK_OPT_TEXT, 0, 0},
    {"peer-keep", "7d", "hub-relay",
	"how long messages are retained for a disconnected region; by default, longer while every bookie has a fifth of its space free",
	BK_OPT_TIME, BK_SECOND, 0},
    {"peer-keep-size", "all", "hub-relay",
	"limit on the bytes that are retained for a disconnected region",
	BK_OPT_SIZE, 0, 0},
    {"peers-file", "none", "all",
	"file with the public keys and rights of clients and servers",
	BK_OPT_TEXT, 0, 0},
    {"rack", "none", "bk-bookied",
	"rack of the bookie; copies are spread over different racks",
	BK_OPT_TEXT, 0, 0},
    {"read-only", "no", "bk-bookied", "make the bookie refuse new entries",
	BK_OPT_FLAG, 0, 0},
    {"region", "standalone", "hub-relay", "name of this cluster's region",
	BK_OPT_TEXT, 0, 0},
    {"roll-size", "automatic (1G)", "bk-add",
	"size at which a log starts a new ledger; the default adapts to retention and free space",
	BK_OPT_SIZE, 1, 0},
    {"roll-time", "automatic (1h)", "bk-add",
	"age at which a log starts a new ledger; the default adapts to retention",
	BK_OPT_TIME, BK_SECOND, 0},
    {"scrub-every", "14d", "bk-bookied",
	"interval in which a bookie verifies the checksums of all its files",
	BK_OPT_TIME, 0, 0},
    {"servers", "none", "bk-gate",
	"the cluster's gates, which its clients learn", BK_OPT_TEXT, 0, 0},
    {"session-timeout", "10s; hub 5s", "bk-bookied hub-relay",
	"time without contact after which ZooKeeper ends a daemon's session",
	BK_OPT_TIME, BK_SECOND, 3600 * BK_SECOND},
    {"shards", "256; embedded 16", "hub-relay",
	"number of groups into which a new region divides its topics",
	BK_OPT_INT, 1, BK_SHARDS_MAX},
    {"stay-listed", "no", "bk-bookied",
	"keep a bookie registered after it exits, for starting on demand",
	BK_OPT_FLAG, 0, 0},
    {"syslog", "no", "bk-bookied bk-gate hub-relay",
	"send log messages to syslog", BK_OPT_FLAG, 0, 0},
    {"tls-ca", "none", "bk-add bk-read bk-ledger bk-bookied hub-relay",
	"file with the CA certificates that verify TLS peers", BK_OPT_TEXT, 0,
	0},
    {"tls-cert", "none", "bk-add bk-read bk-ledger bk-bookied hub-relay",
	"file with this program's TLS certificate", BK_OPT_TEXT, 0, 0},
    {"tls-client-auth", "no", "bk-bookied",
	"require TLS with a client certificate", BK_OPT_FLAG, 0, 0},
    {"tls-key", "the tls-cert file",
	"bk-add bk-read bk-ledger bk-bookied hub-relay",
	"file with the private key of the TLS certificate", BK_OPT_TEXT, 0, 0},
    {"tls-only", "no", "bk-bookied", "refuse unencrypted connections",
	BK_OPT_FLAG, 0, 0},
    {"user", "the one who starts it", "bk-bookied bk-gate hub-relay",
	"user to which a daemon switches after binding its sockets",
	BK_OPT_TEXT, 0, 0},
    {"window", "131072,16M; hub-pub 16384,16M", "bk-add hub-pub",
	"limit on unacknowledged entries or messages, and on their bytes; "
	"by default, hub-pub raises it to 65535 for batches",
	BK_OPT_TEXT, 0, 0},
    {"write-quorum", "3; embedded 2", "bk-add bk-ledger hub-relay",
	"number of copies of each entry", BK_OPT_INT, 1, BK_ENSEMBLE_MAX},
    {0},
};

static_assert(sizeof(bk_settings) / sizeof(*bk_settings) <= BK_SETTINGS_MAX + 1,
    "raise BK_SETTINGS_MAX");

const struct bk_setting *
bk_setting_find(const char *name)
{
	for (const struct bk_setting *s = bk_settings; s->name != NULL; s++)
		if (bk_text_same_name(s->name, name))
			return (s);
	return (NULL);
}

const char *
bk_setting_unknown(const char *name)
{
	static thread_local char why[320];
	const char *hint =
	    bk_suggest(name, "", &bk_settings->name, sizeof(*bk_settings));

	(void)snprintf(why, sizeof(why), "unknown setting%s",
	    *hint != '\0' ? hint :
			    "; 'bk-ledger config' lists the settings, and "
			    "other options work only on the command line");
	return (why);
}

const char *
bk_setting_refusal(const struct bk_setting *s, const char *value,
    const char *why)
{
	if (s == NULL || strcasecmp(value, s->builtin) != 0)
		return (why);
	return (
	    "is not a valid value, although 'bk-ledger config' displays the "
	    "default that way; to get the default, omit the setting");
}
