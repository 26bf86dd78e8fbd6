/*
 * trust_config.c - loads the program's key, peers and TLS files, and implements
 * --keygen.
 */
#include "tool/keys/trust_config.h"

#include "base/log.h"
#include "tool/opt/common.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

static struct bk_trust *trust_config;

int
bk_trust_config_open(struct bk_trust **trust)
{
	char why[BK_TRUST_WHY];

	if (trust_config == NULL) {
		trust_config = bk_trust_open(bk_common.key_file,
		    bk_common.peers_file, why);
		if (trust_config != NULL &&
		    bk_trust_use_tls(trust_config, &bk_common.tls, why) == -1) {
			bk_trust_close(trust_config);
			trust_config = NULL;
		}
	}
	if (trust_config == NULL)
		bk_log(BK_LOG_ERROR, "%s", why);
	*trust = trust_config;
	return (trust_config != NULL ? 0 : -1);
}

int
bk_trust_config_reload(void)
{
	char why[BK_TRUST_WHY];

	if (trust_config == NULL || bk_trust_reload(trust_config, why) == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "%s", why);
	return (-1);
}

int
bk_trust_config_check_dates(enum bk_severity level)
{
	char why[BK_TLS_WHY];

	if (bk_tls_check_dates(bk_trust_tls(trust_config), why) == 0)
		return (0);
	bk_log(level, "%s", why);
	return (-1);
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
