/*
 * credentials.c - "bk-ledger cluster credentials": writes one directory of keys,
 * passwords and settings for servers, and one for clients.
 *
 * The settings list the identities in order of increasing rights. A program takes the
 * last one that it may read, so the owners of the files decide who has which rights.
 */
#include "bk-ledger/cluster/credentials.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "config/opt/common.h"
#include "config/opt/config_table.h"
#include "crypto/identity.h"
#include "meta/store/meta.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

enum folder { SERVERS, CLIENTS, NFOLDERS };
enum kind { KEY, PASSWORD, PEERS, SETTINGS };

static const char *const folders[] = {BK_SERVER_KEYS, BK_CLIENT_KEYS};

/* A program refuses a group-readable key that its user owns, so such keys belong to
 * "bin", under which no program runs. The settings put the other files into effect, and
 * are therefore written last. */
static const struct file {
	const char *name;
	enum kind kind;
	const char *owner[NFOLDERS]; /* NULL if the folder lacks this file. */
	const char *group;    /* The group that may read a secret, or NULL. */
	const char *identity; /* The name in the peers file or in ZooKeeper. */
	const char *rights;   /* NULL for the servers, which have all rights. */
} files[] = {
    {"reader.key", KEY, {"bin", "bin"}, "bk-users", "reader", "read monitor"},
    {"writer.key", KEY, {"bin", "bin"}, "bk-writers", "writer",
	"add read publish subscribe monitor"},
    {"admin.key", KEY, {NULL, "root"}, NULL, "admin",
	"add read publish subscribe admin"},
    {"server.key", KEY, {"bk", NULL}, NULL, "*", NULL},
    {"reader.auth", PASSWORD, {"root", "root"}, "bk-users", "bk-reader", NULL},
    {"writer.auth", PASSWORD, {"bk", "root"}, "bk-writers", "bk", NULL},
    {"peers", PEERS, {"root", "root"}, NULL, NULL, NULL},
    {"config", SETTINGS, {"root", "root"}, NULL, NULL, NULL},
};

#define NFILES (sizeof(files) / sizeof(*files))

struct credentials {
	const char *dir;
	char path[PATH_MAX]; /* The file or folder that is being created. */
	bool created[NFOLDERS];
	uint8_t secrets[NFILES][32];
};

static const char *
set_path(struct credentials *c, enum folder folder, const char *name)
{
	(void)snprintf(c->path, sizeof(c->path), "%s/%s%s%s", c->dir,
	    folders[folder], *name != '\0' ? "/" : "", name);
	return (c->path);
}

static void
put_password(FILE *out, const char *user, const uint8_t secret[32])
{
	char hex[65];

	(void)fprintf(out, "%s:%s\n", user,
	    sodium_bin2hex(hex, sizeof(hex), secret, 32));
	sodium_memzero(hex, sizeof(hex));
}

static void
put_peers(FILE *out, const struct credentials *c, enum folder folder)
{
	char key[BK_PUBLIC_KEY_TEXT];
	struct bk_identity id;

	for (size_t i = 0; files[i].kind == KEY; i++) {
		bk_identity_from(&id, c->secrets[i]);
		bk_public_key_print(id.public, key);
		/* The slash keeps a client's name from matching the id of a server. */
		if (files[i].rights == NULL)
			(void)fprintf(out, "%s %s\n", files[i].identity, key);
		else if (folder == SERVERS)
			(void)fprintf(out, "client/%s %s %s\n",
			    files[i].identity, key, files[i].rights);
	}
	bk_identity_fini(&id);
}

static void
put_settings(FILE *out, enum folder folder)
{
	static const char *const names[] = {[KEY] = "key-file",
	    [PASSWORD] = "auth-file",
	    [PEERS] = "peers-file"};

	if (bk_common.cluster != NULL)
		(void)fprintf(out, "cluster \"%s\"\n", bk_common.cluster);
	(void)fputs(
	    "# A program uses the last key-file and auth-file that it may read.\n",
	    out);
	for (const struct file *f = files; f->kind != SETTINGS; f++)
		if (f->owner[folder] != NULL)
			(void)fprintf(out, "%s /etc/bk/%s/%s\n", names[f->kind],
			    folders[folder], f->name);
}

/* Set the owner, group and mode. If that is impossible, a secret stays private. */
static int
set_access(int fd, const char *path, const struct file *f, enum folder folder)
{
	const char *group = f->group != NULL ? f->group : "root";
	const struct passwd *pw = getpwnam(f->owner[folder]);
	const struct group *gr = getgrnam(group);
	mode_t mode = f->group != NULL ? 0640 : 0600;

	if (f->kind == PEERS || f->kind == SETTINGS)
		return (fchmod(fd, 0644));
	if (pw != NULL && gr != NULL && fchown(fd, pw->pw_uid, gr->gr_gid) == 0)
		return (fchmod(fd, mode));
	bk_log(BK_LOG_WARNING,
	    "%s: cannot set the owner: %s; run 'chown %s:%s' and 'chmod %o' on each copy",
	    path,
	    pw != NULL && gr != NULL ? strerror(errno) :
				       "no such user or group",
	    f->owner[folder], group, (unsigned)mode);
	return (0);
}

static int
write_file(struct credentials *c, enum folder folder, size_t i)
{
	const struct file *f = &files[i];
	FILE *out = fopen(set_path(c, folder, f->name), "wxe");
	bool written = true;

	if (out == NULL)
		return (-1);
	if (f->kind == KEY)
		written = bk_identity_write(fileno(out), c->secrets[i]) == 0;
	else if (f->kind == PASSWORD)
		put_password(out, f->identity, c->secrets[i]);
	else if (f->kind == PEERS)
		put_peers(out, c, folder);
	else
		put_settings(out, folder);
	written = written && fflush(out) == 0 &&
	    set_access(fileno(out), c->path, f, folder) == 0 &&
	    fsync(fileno(out)) == 0;
	return (fclose(out) == 0 && written ? bk_dir_sync_parent(c->path) : -1);
}

static int
write_folders(struct credentials *c)
{
	(void)umask(077);
	if (bk_dir_make(c->dir, NULL) == -1)
		return (-1);
	for (enum folder d = SERVERS; d < NFOLDERS; d++) {
		c->created[d] = mkdir(set_path(c, d, ""), 0700) == 0;
		if (!c->created[d] || chmod(c->path, 0755) == -1)
			return (-1);
		(void)bk_dir_sync_parent(c->path);
	}
	for (size_t i = 0; i < NFILES; i++)
		for (enum folder d = SERVERS; d < NFOLDERS; d++)
			if (files[i].owner[d] != NULL &&
			    write_file(c, d, i) == -1)
				return (-1);
	return (0);
}

static void
remove_folder(struct credentials *c, enum folder folder)
{
	for (size_t i = NFILES; i-- > 0;)
		(void)unlink(set_path(c, folder, files[i].name));
	(void)rmdir(set_path(c, folder, ""));
}

static int
check_absent(struct credentials *c)
{
	struct stat st;

	for (enum folder d = SERVERS; d < NFOLDERS; d++) {
		if (lstat(set_path(c, d, ""), &st) == 0)
			errno = EEXIST;
		if (errno != ENOENT)
			return (-1);
	}
	return (0);
}

static void
check_cluster(const char *cluster)
{
	const char *why = "contains a quote or a line break";
	struct bk_cluster_uri uri;

	if (strpbrk(cluster, "\"\r\n") != NULL ||
	    bk_cluster_uri_parse(cluster, &uri, &why) != 0)
		bk_usage("cluster '%s': %s", cluster, why);
	if (uri.kind != BK_CLUSTER_ZK)
		bk_usage(
		    "credentials applies only to a cluster in ZooKeeper; name one with --cluster");
	bk_cluster_uri_fini(&uri);
}

int
credentials_create(const char *dir, bool dry_run)
{
	struct credentials c = {.dir = dir};
	bool failed;

	if (*dir == '\0' || strlen(dir) > PATH_MAX - NAME_MAX)
		bk_usage("the name of the directory is empty or too long");
	if (bk_common.cluster != NULL)
		check_cluster(bk_common.cluster);
	if (sodium_init() == -1) {
		bk_log(BK_LOG_ERROR,
		    "cannot initialize the random number generator");
		return (EX_OSERR);
	}
	randombytes_buf(c.secrets, sizeof(c.secrets));
	failed =
	    check_absent(&c) == -1 || (!dry_run && write_folders(&c) == -1);
	if (failed)
		bk_log(BK_LOG_ERROR, "%s: %s; no credentials were created",
		    c.path, strerror(errno));
	sodium_memzero(c.secrets, sizeof(c.secrets));
	for (enum folder d = SERVERS; d < NFOLDERS; d++)
		if (!failed)
			(void)puts(set_path(&c, d, ""));
		else if (c.created[d])
			remove_folder(&c, d);
	return (failed ? EX_CANTCREAT : EX_OK);
}
