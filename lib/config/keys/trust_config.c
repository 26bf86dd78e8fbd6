/*
 * trust_config.c - loads the program's key, peers and TLS files, and implements
 * --keygen.
 */
#include "config/keys/trust_config.h"

#include "base/file/file_stamp.h"
#include "base/log/log.h"
#include "config/opt/config_table.h"
#include "config/opt/profile.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

/* Stamp the files of `s`. Return whether any has changed and all can be read
 * again. */
static bool
restamp(const struct bk_common *s)
{
	const char *paths[BK_TRUST_FILES] = {s->key_file, s->peers_file,
	    s->tls.cert, s->tls.key, s->tls.ca};
	struct stat *stamps = bk_profile()->trust_stamps;
	bool changed = false, rereadable = true;

	for (size_t i = 0; i < BK_TRUST_FILES; i++) {
		changed |= bk_file_restamp(paths[i], &stamps[i]);
		rereadable &= bk_file_is_rereadable(&stamps[i]);
	}
	return (changed && rereadable);
}

static void
refresh(void)
{
	const struct bk_common *settings = bk_profile()->common;

	if (restamp(settings) && bk_trust_config_reload(settings) == 0)
		bk_log(BK_LOG_INFO,
		    "reloaded the changed key, peers and TLS files");
}

struct bk_trust *
bk_trust_config_load(const struct bk_common *settings, enum bk_severity level)
{
	char why[BK_TRUST_WHY];
	struct bk_trust *t =
	    bk_trust_open(settings->key_file, settings->peers_file, why);

	if (t == NULL || bk_trust_use_tls(t, &settings->tls, why) == -1) {
		bk_log(level, "%s", why);
		bk_trust_close(t);
		return (NULL);
	}
	if (settings->key_file != NULL && settings->peers_file == NULL) {
		bk_log(level,
		    "--key-file needs --peers-file, without which no connection "
		    "is encrypted or authenticated; set both, or neither");
		bk_trust_close(t);
		return (NULL);
	}
	return (t);
}

int
bk_trust_config_open(struct bk_trust **trust)
{
	struct bk_profile *p = bk_profile();

	if (p->trust == NULL) {
		(void)restamp(p->common);
		p->trust = bk_trust_config_load(p->common, BK_LOG_ERROR);
		if (p->trust != NULL)
			bk_trust_set_refresh(p->trust, refresh);
	}
	*trust = p->trust;
	return (p->trust != NULL ? 0 : -1);
}

int
bk_trust_config_reload(const struct bk_common *settings)
{
	struct bk_profile *p = bk_profile();
	struct bk_trust *fresh;
	char why[BK_TLS_WHY];

	(void)restamp(settings);
	if ((fresh = bk_trust_config_load(settings, BK_LOG_ERROR)) == NULL)
		return (-1);
	/* Do not replace valid certificates with ones that every peer would
	 * reject. If the old ones are invalid too, accept the new ones, so that
	 * a change to the peers file still applies. */
	if (p->trust != NULL &&
	    bk_tls_check_dates(bk_trust_tls(p->trust), why) == 0 &&
	    bk_tls_check_dates(bk_trust_tls(fresh), why) == -1) {
		bk_log(BK_LOG_ERROR, "%s", why);
		bk_trust_close(fresh);
		return (-1);
	}
	p->common->key_file = settings->key_file;
	p->common->peers_file = settings->peers_file;
	p->common->tls = settings->tls;
	if (p->trust != NULL)
		bk_trust_replace(p->trust, fresh);
	else
		p->trust = fresh;
	bk_trust_set_refresh(p->trust, refresh);
	return (0);
}

enum bk_hub_plaintext
bk_trust_config_plaintext(void)
{
	static const char *const names[] = {"tls-ca", "tls-cert", "tls-key"};
	const struct bk_tls_config *tls = &bk_profile()->common->tls;
	const char *values[] = {tls->ca, tls->cert, tls->key};
	enum bk_hub_plaintext policy = BK_HUB_PLAINTEXT_ALLOW;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (bk_config_is_shared(names[i], values[i]))
			policy = BK_HUB_PLAINTEXT_WARN;
		else if (values[i] != NULL)
			return (BK_HUB_PLAINTEXT_REFUSE);
	}
	return (policy);
}

struct bk_tls_expiry
bk_trust_config_expiry(void)
{
	const struct bk_profile *p = bk_profile();

	return (
	    bk_tls_expiry(p->trust != NULL ? bk_trust_tls(p->trust) : NULL));
}

int
bk_keygen(const char *path)
{
	char text[BK_PUBLIC_KEY_TEXT];
	struct bk_identity id;
	enum bk_status status = BK_ESYS;

	if (sodium_init() != -1)
		status = bk_identity_create(path, &id);
	if (status != BK_OK) {
		bk_log(BK_LOG_ERROR, "%s: %s", path,
		    status == BK_ESYS ? strerror(errno) :
					bk_status_text(status));
		return (
		    status == BK_ESYS ? EX_CANTCREAT : bk_status_exit(status));
	}
	bk_public_key_print(id.public, text);
	bk_identity_fini(&id);
	(void)printf("%s\n", text);
	return (bk_close_stdout());
}
