/*
 * settings.c - the table of all settings that a config file may contain. With
 * one table, all programs can share a file and still reject a misspelled name.
 * Options that apply to a single run are not settings. The strings in the table
 * are part of the output of "bk-ledger config".
 */
#include "config/opt/config.h"

#include "base/text.h"
#include "config/opt/suggest.h"
#include "crypto/digest.h"
#include "env/env.h"
#include "meta/hub/hub_tree.h"

#include <stdio.h>
#include <strings.h>

#define MIB (INT64_C(1) << 20)

const struct bk_setting bk_settings[] = {
    {"ack-quorum", "2", "bk-add bk-ledger hub-relay",
	"copies that must be on disk before an entry counts", BK_OPT_INT, 1,
	BK_ENSEMBLE_MAX},
    {"advertise", "the bound address", "bk-bookied hub-relay",
	"the address that others are told", BK_OPT_TEXT, 0, 0},
    {"auth-file", "none", "all", "who this is to ZooKeeper, USER:PASSWORD",
	BK_OPT_TEXT, 0, 0},
    {"ballast", "64M; embedded 1M", "bk-bookied",
	"disk space set aside, and given up when a data disk is full",
	BK_OPT_SIZE, 0, 0},
    {"cluster", "local:${XDG_STATE_HOME:-~/.local/state}/bk/store", "all",
	"where the metadata is", BK_OPT_TEXT, 0, 0},
    {"compact-rate", "64M", "bk-bookied",
	"bytes a second that compaction takes from the disks; 0: all",
	BK_OPT_SIZE, 0, 0},
    {"compression", "zstd", "bk-add bk-bookied bk-ledger hub-relay",
	"how entries are compressed: zstd or none", BK_OPT_TEXT, 0, 0},
    {"data", "the state directory", "bk-bookied",
	"directories that entries are kept in", BK_OPT_LIST, 0, 0},
    {"digest", "crc32c", "bk-add bk-ledger",
	"what guards the entries of new ledgers against change", BK_OPT_TEXT, 0,
	0},
    {"disk-full", "95", "bk-bookied",
	"disk usage in percent at which a bookie becomes read-only", BK_OPT_INT,
	1, 100},
    {"disk-resume", "5 below disk-full", "bk-bookied",
	"disk usage in percent below which it becomes writable again",
	BK_OPT_INT, 1, 100},
    {"ensemble", "3; embedded 2", "bk-add bk-ledger hub-relay",
	"bookies that a ledger is spread over", BK_OPT_INT, 1, BK_ENSEMBLE_MAX},
    {"gc-interval", "10m", "bk-bookied",
	"time between two looks for ledgers that were deleted", BK_OPT_TIME,
	BK_MS, 0},
    {"hub", "those of the cluster", "hub-pub hub-sub hub-relay",
	"hubs to begin with", BK_OPT_TEXT, 0, 0},
    {"id", "the advertised address", "bk-bookied",
	"the bookie's name in the cluster", BK_OPT_TEXT, 0, 0},
    {"idle-exit", "never", "bk-bookied hub-relay",
	"time without clients after which a daemon exits", BK_OPT_TIME, BK_MS,
	0},
    {"journal", "the state directory", "bk-bookied",
	"directories that entries are first written to", BK_OPT_LIST, 0, 0},
    {"journal-size", "64M", "bk-bookied",
	"bytes that a file of the journal grows to", BK_OPT_SIZE, MIB, 0},
    {"key-file", "none", "all", "who this is on encrypted connections",
	BK_OPT_TEXT, 0, 0},
    {"ledger-size", "32M", "hub-relay",
	"bytes at which a shard goes on in another ledger", BK_OPT_SIZE, 1024,
	1024 * MIB},
    {"listen", "3181; hub 4080", "bk-bookied hub-relay", "addresses served",
	BK_OPT_LIST, 0, 0},
    {"log-time", "no", "bk-bookied hub-relay", "log lines begin with the time",
	BK_OPT_FLAG, 0, 0},
    {"max-connections", "10000", "bk-bookied hub-relay",
	"served at a time: the next ones wait", BK_OPT_INT, 1, INT_MAX},
    {"max-frame-size", "5253120",
	"bk-add bk-read bk-ledger bk-bookied hub-relay",
	"size limit of a bookie request or response", BK_OPT_SIZE, BK_FRAME_MIN,
	BK_FRAME_MAX},
    {"memory", "64M", "bk-bookied hub-relay",
	"bytes of entries, or messages, held: when a bookie's is full, writers wait",
	BK_OPT_SIZE, MIB, 0},
    {"metrics", "none", "bk-bookied hub-relay",
	"the address where figures are served", BK_OPT_TEXT, 0, 0},
    {"password-file", "none", "bk-add bk-read bk-ledger",
	"has the ledgers' password", BK_OPT_TEXT, 0, 0},
    {"peer", "none", "hub-relay", "other regions, NAME=ADDRESS", BK_OPT_LIST, 0,
	0},
    {"peer-address", "the advertised address", "hub-relay",
	"where other regions find this hub", BK_OPT_TEXT, 0, 0},
    {"peer-keep", "7d", "hub-relay",
	"time that messages are kept for a region that is away", BK_OPT_TIME,
	BK_SECOND, 0},
    {"peer-keep-size", "all", "hub-relay",
	"bytes that are kept for a region that is away", BK_OPT_SIZE, 0, 0},
    {"peers-file", "none", "all", "who may connect, and what for", BK_OPT_TEXT,
	0, 0},
    {"rack", "none", "bk-bookied",
	"place of the machine: copies go to different ones", BK_OPT_TEXT, 0, 0},
    {"read-only", "no", "bk-bookied", "no new entries are taken", BK_OPT_FLAG,
	0, 0},
    {"region", "standalone", "hub-relay", "the name of this site", BK_OPT_TEXT,
	0, 0},
    {"roll-size", "never", "bk-add",
	"bytes at which a name goes on in another ledger", BK_OPT_SIZE, 1, 0},
    {"roll-time", "never", "bk-add",
	"time after which a name goes on in another ledger", BK_OPT_TIME,
	BK_SECOND, 0},
    {"scrub-every", "14d", "bk-bookied",
	"time in which all files are read and checked once", BK_OPT_TIME, 0, 0},
    {"session-timeout", "10s; hub 5s", "bk-bookied hub-relay",
	"silence after which ZooKeeper believes it dead", BK_OPT_TIME,
	BK_SECOND, 3600 * BK_SECOND},
    {"shards", "256; embedded 16", "hub-relay",
	"parts that topics are spread over, when the region is made",
	BK_OPT_INT, 1, BK_SHARDS_MAX},
    {"stay-listed", "no", "bk-bookied", "a bookie that ends stays on the list",
	BK_OPT_FLAG, 0, 0},
    {"syslog", "no", "bk-bookied hub-relay", "log lines go to syslog",
	BK_OPT_FLAG, 0, 0},
    {"tls-ca", "none", "bk-add bk-read bk-ledger bk-bookied hub-relay",
	"CA certificates that verify TLS peers", BK_OPT_TEXT, 0, 0},
    {"tls-cert", "none", "bk-add bk-read bk-ledger bk-bookied hub-relay",
	"this program's TLS certificate", BK_OPT_TEXT, 0, 0},
    {"tls-client-auth", "no", "bk-bookied",
	"require TLS with a client certificate", BK_OPT_FLAG, 0, 0},
    {"tls-key", "the tls-cert file",
	"bk-add bk-read bk-ledger bk-bookied hub-relay",
	"private key of the TLS certificate", BK_OPT_TEXT, 0, 0},
    {"tls-only", "no", "bk-bookied", "refuse unencrypted connections",
	BK_OPT_FLAG, 0, 0},
    {"user", "the one who starts it", "bk-bookied hub-relay",
	"whose rights the daemon takes, once it has its sockets", BK_OPT_TEXT,
	0, 0},
    {"window", "131072,16M; hub-pub 16384,16M", "bk-add hub-pub",
	"entries or messages, and bytes, on their way: at this many the input waits",
	BK_OPT_TEXT, 0, 0},
    {"write-quorum", "3; embedded 2", "bk-add bk-ledger hub-relay",
	"copies of each entry", BK_OPT_INT, 1, BK_ENSEMBLE_MAX},
    {0},
};

_Static_assert(sizeof(bk_settings) / sizeof(*bk_settings) <=
	BK_SETTINGS_MAX + 1,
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
	static _Thread_local char why[320];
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
