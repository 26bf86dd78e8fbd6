/*
 * status.h - the status codes that all layers share: responses of bookies and
 * of the metadata store, and errors detected locally.
 *
 * Each code has a symbolic name ("ENOENTRY"), a message ("no such entry") and
 * the sysexits.h status with which a program exits for that error. bk(7) lists
 * the exit statuses. The names are stored in the results of admin commands, so
 * they must not change.
 */
#ifndef BK_STATUS_H
#define BK_STATUS_H

/* This header is installed, so it must also compile as C before C23, and as C++. */
#if defined(__STDC_VERSION__) && __STDC_VERSION__ >= 202311L
#define BK_NODISCARD [[nodiscard]]
#else
#define BK_NODISCARD
#endif

enum BK_NODISCARD bk_status {
	BK_OK = 0,

	/* Result codes of the bookie protocol. */
	BK_ENOLEDGER, /* The bookie has no data for this ledger. */
	BK_ENOENTRY,  /* The bookie has the ledger but not the entry. */
	BK_EBADREQ,   /* The request is malformed. */
	/* The bookie's storage failed, or the bookie cannot tell whether it
	 * ever stored the requested entry. */
	BK_EIO,
	BK_EUA,         /* Unauthorized: the master key (password) is wrong. */
	BK_EBADVERSION, /* The protocol version is not supported. */
	BK_EFENCED,     /* Another client has fenced the ledger. */
	BK_EREADONLY,   /* The bookie accepts no new entries. */
	BK_ETOOMANY,    /* The bookie is overloaded; retry later. */
	BK_EUNKNOWNSTATE, /* The bookie may have lost entries of the ledger. */

	/* Errors that a client detects when it uses bookies and ledgers. */
	BK_EUNREACHABLE, /* The connection failed before the response. */
	BK_ETIMEOUT,     /* The request timed out. */
	BK_EDIGEST,      /* The entry's digest does not match. */
	BK_EPROTO,       /* The peer violated the protocol. */
	BK_ETLS,         /* The peer requires TLS. */
	BK_ESASL,        /* The peer requires SASL or other authentication. */
	BK_ENOTENOUGH,   /* Too few bookies are available. */
	BK_ECLOSED,      /* The ledger is closed. */
	/* Ledger recovery cannot determine whether an entry exists, because too
	 * few bookies gave a definite response. */
	BK_EUNDECIDED,
	BK_EOUTCOME,   /* It is unknown whether the data was stored. */
	BK_ENOTCLOSED, /* The ledger is still open. */
	BK_ESEALED,    /* The data is encrypted, but no key was given. */
	BK_EPLAIN,     /* A key was given, but the data is not encrypted. */
	BK_ENOKEY,     /* The encryption key is not in the key file. */
	/* Decryption failed: the data was modified, or was encrypted for a
	 * different entry or topic. */
	BK_ESEAL,

	/* Results of metadata store operations. */
	BK_ENONODE, /* The metadata node does not exist. */
	BK_EEXIST,  /* The metadata node already exists. */
	/* A conditional update failed because the node's version has
	 * changed. */
	BK_EVERSION,
	BK_ENOTEMPTY, /* The metadata node has children. */
	/* The connection to the metadata store was lost, so the operation may
	 * or may not have taken effect. */
	BK_ESTORE,
	BK_ESESSION, /* The metadata store session has expired. */
	BK_EACCESS,  /* The metadata store or a peer denied access. */
	BK_EBADMETA, /* The metadata is unreadable or inconsistent. */
	BK_ENEWER,   /* The metadata has a newer format version. */

	/* Local errors. */
	BK_ENONAME, /* The named log does not exist. */
	/* Another process holds the lock: that of a named log, of a ledger's
	 * repair, or of the embedded metadata store. */
	BK_EHELD,
	BK_EINVAL,   /* An argument is invalid. */
	BK_ETOOBIG,  /* A size limit is exceeded. */
	BK_ENOMEM,   /* A memory allocation failed. */
	BK_ESYS,     /* A system call failed; see errno. */
	BK_ENOSPACE, /* The local disk is full. */
	BK_EDAMAGE,  /* Data on the local disk is corrupt. */
	/* The configuration, the disk format or the bookie's cookie (its stored
	 * identity) is not what was expected. */
	BK_ECONFIG,
	BK_ECANCELED,  /* The caller canceled the operation. */
	BK_ERESTORING, /* The restore of a backup has not finished. */
	BK_EMOVED,     /* The embedded store is retired; see lmdb_moved.h. */
	BK_ERESTORED,  /* A restore has undone the position that was in use. */
	BK_ENOTKEPT,   /* The topic would not keep the message. */
	BK_EUNSEALED,  /* The topic accepts only encrypted messages. */

	BK_NSTATUS
};

/* Return the symbolic name, such as "ENOENTRY", as a static string. */
const char *bk_status_name(enum bk_status status);

/* Return the message, such as "no such entry", as a static string in lower case
 * without a full stop. An invalid status also has a message. */
const char *bk_status_text(enum bk_status status);

/* Like bk_status_text(), but without the explanation in parentheses that ends
 * some messages. Use it for the standard output of `bk-ledger status` and
 * `hub-relay --list regions`, which scripts may compare with fixed text. */
const char *bk_status_brief(enum bk_status status);

/* Return the exit status for this result: 0 for BK_OK, and otherwise one of the
 * sysexits.h codes 64 to 78. */
int bk_status_exit(enum bk_status status);

/* Return whether the status is a bookie's definite statement that it does not
 * have an entry: BK_ENOENTRY or BK_ENOLEDGER. No other status may be treated as
 * proof of absence. */
int bk_status_is_absent(enum bk_status status);

#endif
