/* status.c - the name, message and exit status of each status code. */
#include "base/status.h"

#include <stddef.h>
#include <sysexits.h>

struct entry {
	const char *name;
	const char *text;
	/* `text` without its explanation, or NULL if it has none. */
	const char *brief;
	int exit;
};

static const struct entry table[BK_NSTATUS] = {
    [BK_OK] = {"OK", "success", NULL, EX_OK},
    [BK_ENOLEDGER] = {"ENOLEDGER", "no such ledger", NULL, EX_NOINPUT},
    [BK_ENOENTRY] = {"ENOENTRY", "no such entry", NULL, EX_NOINPUT},
    [BK_EBADREQ] = {"EBADREQ",
	"bad request (the server considers it malformed or "
	"does not support it)",
	"bad request", EX_PROTOCOL},
    [BK_EIO] = {"EIO",
	"storage error (a bookie or the metadata store "
	"cannot read or write the data on its disk)",
	"storage error", EX_IOERR},
    [BK_EUA] = {"EUA", "wrong password", NULL, EX_NOPERM},
    [BK_EBADVERSION] = {"EBADVERSION", "unsupported protocol version", NULL,
	EX_PROTOCOL},
    [BK_EFENCED] = {"EFENCED", "fenced by another writer", NULL, EX_NOPERM},
    [BK_EREADONLY] = {"EREADONLY", "bookie is read-only", NULL, EX_UNAVAILABLE},
    [BK_ETOOMANY] = {"ETOOMANY",
	"too many requests (the server is overloaded; try "
	"again later)",
	"too many requests", EX_TEMPFAIL},
    [BK_EUNKNOWNSTATE] = {"EUNKNOWNSTATE",
	"bookie may have lost entries (run 'bk-ledger "
	"replicate' to restore them)",
	"bookie may have lost entries", EX_UNAVAILABLE},
    [BK_EUNREACHABLE] = {"EUNREACHABLE", "server not reachable", NULL,
	EX_UNAVAILABLE},
    [BK_ETIMEOUT] = {"ETIMEOUT", "timed out waiting for a response", NULL,
	EX_TEMPFAIL},
    [BK_EDIGEST] = {"EDIGEST",
	"digest mismatch (the entry does not match its "
	"checksum)",
	"digest mismatch", EX_PROTOCOL},
    [BK_EPROTO] = {"EPROTO", "protocol error by the peer", NULL, EX_PROTOCOL},
    [BK_ETLS] = {"ETLS", "the peer requires TLS, which is not supported", NULL,
	EX_CONFIG},
    [BK_ESASL] = {"ESASL", "the peer requires authentication", NULL, EX_CONFIG},
    [BK_ENOTENOUGH] = {"ENOTENOUGH", "not enough bookies", NULL,
	EX_UNAVAILABLE},
    [BK_ECLOSED] = {"ECLOSED", "ledger is closed", NULL, EX_NOPERM},
    [BK_EUNDECIDED] = {"EUNDECIDED",
	"cannot recover: bookies are down or damaged; run 'bk-ledger check'",
	NULL, EX_TEMPFAIL},
    [BK_EOUTCOME] = {"EOUTCOME",
	"outcome unknown: the data may or may not be stored", NULL,
	EX_TEMPFAIL},
    [BK_ENOTCLOSED] = {"ENOTCLOSED", "ledger is not closed", NULL, EX_TEMPFAIL},
    [BK_ESEALED] = {"ESEALED",
	"the data is encrypted; give the key with --seal KEYFILE", NULL,
	EX_NOPERM},
    [BK_EPLAIN] = {"EPLAIN",
	"the data is not encrypted; read it without --seal", NULL, EX_NOPERM},
    [BK_ENOKEY] = {"ENOKEY", "the data is encrypted with a different key", NULL,
	EX_NOPERM},
    [BK_ESEAL] = {"ESEAL",
	"decryption failed: the data was modified, or copied "
	"from another log or topic",
	NULL, EX_PROTOCOL},
    [BK_ENONODE] = {"ENONODE", "no such metadata node", NULL, EX_NOINPUT},
    [BK_EEXIST] = {"EEXIST", "already exists", NULL, EX_CANTCREAT},
    [BK_EVERSION] = {"EVERSION", "modified concurrently by another client",
	NULL, EX_TEMPFAIL},
    [BK_ENOTEMPTY] = {"ENOTEMPTY",
	"not empty (the metadata node still has child nodes)", "not empty",
	EX_CANTCREAT},
    [BK_ESTORE] = {"ESTORE", "metadata store not reachable", NULL,
	EX_UNAVAILABLE},
    [BK_ESESSION] = {"ESESSION", "metadata session expired", NULL, EX_TEMPFAIL},
    [BK_EACCESS] = {"EACCESS", "permission denied", NULL, EX_NOPERM},
    [BK_EBADMETA] = {"EBADMETA", "unreadable metadata", NULL, EX_PROTOCOL},
    [BK_ENEWER] = {"ENEWER", "written by a newer version", NULL, EX_CONFIG},
    [BK_ENONAME] = {"ENONAME",
	"no such named log; see 'bk-ledger list --names'", NULL, EX_NOINPUT},
    [BK_EHELD] = {"EHELD", "locked by another writer", NULL, EX_TEMPFAIL},
    [BK_EINVAL] = {"EINVAL", "invalid argument", NULL, EX_USAGE},
    [BK_ETOOBIG] = {"ETOOBIG", "size limit exceeded", NULL, EX_DATAERR},
    [BK_ENOMEM] = {"ENOMEM", "out of memory", NULL, EX_OSERR},
    [BK_ESYS] = {"ESYS",
	"system error (a system call failed; check the "
	"resource limits and the system log)",
	"system error", EX_OSERR},
    [BK_ENOSPACE] = {"ENOSPACE",
	"no space left (a bookie's disk or the metadata "
	"store is full)",
	"no space left", EX_IOERR},
    [BK_EDAMAGE] = {"EDAMAGE",
	"local data is damaged (a file of the bookie or the "
	"metadata store is corrupt)",
	"local data is damaged", EX_IOERR},
    [BK_ECONFIG] = {"ECONFIG",
	"configuration mismatch (the stored data has an "
	"unexpected cluster id, layout or format)",
	"configuration mismatch", EX_CONFIG},
    [BK_ECANCELED] = {"ECANCELED", "operation canceled", NULL, EX_TEMPFAIL},
    [BK_ERESTORING] = {"ERESTORING",
	"the cluster is being restored (wait for 'bk-ledger restore', or "
	"repeat it if it was interrupted)",
	"the cluster is being restored", EX_TEMPFAIL},
    [BK_EMOVED] = {"EMOVED", "the cluster has moved", NULL, EX_CONFIG},
    [BK_ERESTORED] = {"ERESTORED",
	"the cluster was restored from a backup or replaced", NULL,
	EX_TEMPFAIL},
    [BK_ENOTKEPT] = {"ENOTKEPT",
	"the topic has no subscriber and no retention rule", NULL, EX_NOINPUT},
    [BK_EUNSEALED] = {"EUNSEALED",
	"the topic's subscriptions accept only encrypted messages", NULL,
	EX_NOPERM},
};

static const struct entry *
lookup(enum bk_status status)
{
	static const struct entry unknown = {"E?", "unknown status code", NULL,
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
	const struct entry *e = lookup(status);

	return (e->brief != NULL ? e->brief : e->text);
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
