/* status.c - the name, message and exit status of each status code. */
#include "base/status.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

struct entry {
	const char *name;
	const char *text;
	int exit;
};

static const struct entry table[BK_NSTATUS] = {
    [BK_OK] = {"OK", "success", EX_OK},
    [BK_ENOLEDGER] = {"ENOLEDGER", "no such ledger", EX_NOINPUT},
    [BK_ENOENTRY] = {"ENOENTRY", "no such entry", EX_NOINPUT},
    [BK_EBADREQ] = {"EBADREQ",
	"bad request (the server considers it malformed or "
	"does not support it)",
	EX_PROTOCOL},
    [BK_EIO] = {"EIO",
	"storage error (a bookie or the metadata store "
	"cannot read or write the data on its disk)",
	EX_IOERR},
    [BK_EUA] = {"EUA", "wrong password", EX_NOPERM},
    [BK_EBADVERSION] = {"EBADVERSION", "unsupported protocol version",
	EX_PROTOCOL},
    [BK_EFENCED] = {"EFENCED", "fenced by another writer", EX_NOPERM},
    [BK_EREADONLY] = {"EREADONLY", "bookie is read-only", EX_UNAVAILABLE},
    [BK_ETOOMANY] = {"ETOOMANY",
	"too many requests (the server is overloaded; try "
	"again later)",
	EX_TEMPFAIL},
    [BK_EUNKNOWNSTATE] = {"EUNKNOWNSTATE",
	"bookie may have lost entries (run 'bk-ledger "
	"replicate' to restore them)",
	EX_UNAVAILABLE},
    [BK_EUNREACHABLE] = {"EUNREACHABLE", "server not reachable",
	EX_UNAVAILABLE},
    [BK_ETIMEOUT] = {"ETIMEOUT", "timed out waiting for a response",
	EX_TEMPFAIL},
    [BK_EDIGEST] = {"EDIGEST",
	"digest mismatch (the entry does not match its "
	"checksum)",
	EX_PROTOCOL},
    [BK_EPROTO] = {"EPROTO", "protocol error by the peer", EX_PROTOCOL},
    [BK_ETLS] = {"ETLS", "the peer requires TLS, which is not supported",
	EX_CONFIG},
    [BK_ESASL] = {"ESASL", "the peer requires authentication", EX_CONFIG},
    [BK_ENOTENOUGH] = {"ENOTENOUGH", "not enough bookies", EX_UNAVAILABLE},
    [BK_ECLOSED] = {"ECLOSED", "ledger is closed", EX_NOPERM},
    [BK_EUNDECIDED] = {"EUNDECIDED",
	"cannot recover: bookies are down or damaged; run 'bk-ledger check'",
	EX_TEMPFAIL},
    [BK_EOUTCOME] = {"EOUTCOME",
	"outcome unknown: the data may or may not be stored", EX_TEMPFAIL},
    [BK_ENOTCLOSED] = {"ENOTCLOSED", "ledger is not closed", EX_TEMPFAIL},
    [BK_ESEALED] = {"ESEALED",
	"the data is encrypted; give the key with --seal KEYFILE", EX_NOPERM},
    [BK_EPLAIN] = {"EPLAIN",
	"the data is not encrypted; read it without --seal", EX_NOPERM},
    [BK_ENOKEY] = {"ENOKEY", "the data is encrypted with a different key",
	EX_NOPERM},
    [BK_ESEAL] = {"ESEAL",
	"decryption failed: the data was modified, or copied "
	"from another log or topic",
	EX_PROTOCOL},
    [BK_ENONODE] = {"ENONODE", "no such metadata node", EX_NOINPUT},
    [BK_EEXIST] = {"EEXIST", "already exists", EX_CANTCREAT},
    [BK_EVERSION] = {"EVERSION", "modified concurrently by another client",
	EX_TEMPFAIL},
    [BK_ENOTEMPTY] = {"ENOTEMPTY",
	"not empty (the metadata node still has child nodes)", EX_CANTCREAT},
    [BK_ESTORE] = {"ESTORE", "metadata store not reachable", EX_UNAVAILABLE},
    [BK_ESESSION] = {"ESESSION", "metadata session expired", EX_TEMPFAIL},
    [BK_EACCESS] = {"EACCESS", "permission denied", EX_NOPERM},
    [BK_EBADMETA] = {"EBADMETA", "unreadable metadata", EX_PROTOCOL},
    [BK_ENEWER] = {"ENEWER", "written by a newer version", EX_CONFIG},
    [BK_ENONAME] = {"ENONAME", "no such named log; see 'bk-ledger list'",
	EX_NOINPUT},
    [BK_EHELD] = {"EHELD", "locked by another writer", EX_TEMPFAIL},
    [BK_EINVAL] = {"EINVAL", "invalid argument", EX_USAGE},
    [BK_ETOOBIG] = {"ETOOBIG", "size limit exceeded", EX_DATAERR},
    [BK_ENOMEM] = {"ENOMEM", "out of memory", EX_OSERR},
    [BK_ESYS] = {"ESYS",
	"system error (a system call failed; check the "
	"resource limits and the system log)",
	EX_OSERR},
    [BK_ENOSPACE] = {"ENOSPACE",
	"no space left (a bookie's disk or the metadata "
	"store is full)",
	EX_IOERR},
    [BK_EDAMAGE] = {"EDAMAGE",
	"local data is damaged (a file of the bookie or the "
	"metadata store is corrupt)",
	EX_IOERR},
    [BK_ECONFIG] = {"ECONFIG",
	"configuration mismatch (the stored data has an "
	"unexpected cluster id, layout or format)",
	EX_CONFIG},
    [BK_ECANCELED] = {"ECANCELED", "operation canceled", EX_TEMPFAIL},
};

static const struct entry *
lookup(enum bk_status status)
{
	static const struct entry unknown = {"E?", "unknown status code",
	    EX_SOFTWARE};

	if ((unsigned)status >= BK_NSTATUS)
		return (&unknown);
	return (&table[status]);
}

const char *
bk_status_name(enum bk_status status)
{
	return (lookup(status)->name);
}

const char *
bk_status_text(enum bk_status status)
{
	return (lookup(status)->text);
}

const char *
bk_status_brief(enum bk_status status)
{
	static _Thread_local char brief[64];
	const char *text = bk_status_text(status), *end = strstr(text, " (");

	if (end == NULL)
		return (text);
	(void)snprintf(brief, sizeof(brief), "%.*s", (int)(end - text), text);
	return (brief);
}

int
bk_status_exit(enum bk_status status)
{
	return (lookup(status)->exit);
}

int
bk_status_is_absent(enum bk_status status)
{
	return (status == BK_ENOENTRY || status == BK_ENOLEDGER);
}
