/* status.c - the name, message and exit status of each status code. */
#include "base/status.h"

#include <stddef.h>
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
    [BK_EBADREQ] = {"EBADREQ", "bad request", EX_PROTOCOL},
    [BK_EIO] = {"EIO", "storage error", EX_IOERR},
    [BK_EUA] = {"EUA", "wrong password", EX_NOPERM},
    [BK_EBADVERSION] = {"EBADVERSION", "unsupported protocol version",
	EX_PROTOCOL},
    [BK_EFENCED] = {"EFENCED", "fenced by another writer", EX_NOPERM},
    [BK_EREADONLY] = {"EREADONLY", "bookie is read-only", EX_UNAVAILABLE},
    [BK_ETOOMANY] = {"ETOOMANY", "too many requests", EX_TEMPFAIL},
    [BK_EUNKNOWNSTATE] = {"EUNKNOWNSTATE", "bookie may have lost entries",
	EX_UNAVAILABLE},
    [BK_EUNREACHABLE] = {"EUNREACHABLE", "server not reachable",
	EX_UNAVAILABLE},
    [BK_ETIMEOUT] = {"ETIMEOUT", "timed out waiting for a response",
	EX_TEMPFAIL},
    [BK_EDIGEST] = {"EDIGEST", "digest mismatch", EX_PROTOCOL},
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
    [BK_ESEAL] = {"ESEAL", "decryption failed: the data was modified or moved",
	EX_PROTOCOL},
    [BK_ENONODE] = {"ENONODE", "no such metadata node", EX_NOINPUT},
    [BK_EEXIST] = {"EEXIST", "already exists", EX_CANTCREAT},
    [BK_EVERSION] = {"EVERSION", "modified concurrently by another client",
	EX_TEMPFAIL},
    [BK_ENOTEMPTY] = {"ENOTEMPTY", "not empty", EX_CANTCREAT},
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
    [BK_ESYS] = {"ESYS", "system error", EX_OSERR},
    [BK_ENOSPACE] = {"ENOSPACE", "no space left", EX_IOERR},
    [BK_EDAMAGE] = {"EDAMAGE", "local data is damaged", EX_IOERR},
    [BK_ECONFIG] = {"ECONFIG", "configuration mismatch", EX_CONFIG},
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
