/*
 * config_check.c - validates the value of a setting with the same parser as the
 * program that uses the setting.
 */
#include "bk-ledger/cluster/config_check.h"

#include "base/log/log.h"
#include "client/hub/hub.h"
#include "crypto/digest.h"
#include "crypto/rights.h"
#include "daemon/settings/advertise.h"
#include "format/split/framing.h"
#include "loop/listen/listen.h"
#include "meta/bookie/registry.h"
#include "meta/codec/ledger_meta.h"
#include "meta/hub/hub_tree.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const char *
check_address(const char *text, uint16_t default_port)
{
	char host[256];

	if (bk_advertise_parse(text, host, sizeof(host), &default_port) == -1)
		return ("expected HOST:PORT");
	return (NULL);
}

static const char *
check_hubs(const char *text)
{
	struct bk_bytes address;

	do {
		address = (struct bk_bytes){(const uint8_t *)text,
		    strcspn(text, ",")};
		if (!bk_hub_address_valid(address))
			return ("invalid address: expected tcp://HOST:PORT "
				"or unix:PATH");
		text += address.len;
	} while (*text++ == ',');
	return (NULL);
}

static const char *
check_length(size_t len, size_t max)
{
	return (len > max ? "the region name is too long" : NULL);
}

static const char *
check_peer(const char *text)
{
	size_t len = strcspn(text, "=");
	const char *why = check_length(len, BK_REGION_NAME_MAX);

	if (len == 0 || text[len] == '\0')
		return ("expected NAME=ADDRESS");
	return (why != NULL ? why : check_hubs(text + len + 1));
}

static const char *
check_cluster(const char *text)
{
	struct bk_cluster_uri uri;
	const char *why;

	if (bk_cluster_uri_parse(text, &uri, &why) == -1)
		return (why);
	bk_cluster_uri_fini(&uri);
	return (NULL);
}

static const char *
check_servers(const char *text)
{
	char uri[4096];

	if (snprintf(uri, sizeof(uri), "bk://%s", text) >= (int)sizeof(uri))
		return ("the list is too long");
	return (check_cluster(uri));
}

static const char *
check_text(const char *name, const char *text)
{
	enum bk_digest_type digest;
	size_t items, bytes;

	if (strcmp(name, "advertise") == 0)
		return (check_address(text, 1));
	if (strcmp(name, "cluster") == 0)
		return (check_cluster(text));
	if (strcmp(name, "digest") == 0 && bk_digest_parse(text, &digest) == -1)
		return ("expected crc32c, crc32, hmac or dummy");
	if (strcmp(name, "host") == 0 && !bk_host_name_valid(text))
		return ("not a host name");
	if (strcmp(name, "hub") == 0)
		return (check_hubs(text));
	if (strcmp(name, "id") == 0 && !bk_bookie_id_strict(text))
		return ("not a valid bookie id; use letters, digits, '.', "
			"'_', '-' and ':'");
	if ((strcmp(name, "listen") == 0 || strcmp(name, "metrics") == 0) &&
	    !bk_listen_is_address(text))
		return ("expected PORT, HOST:PORT or unix:PATH");
	if (strcmp(name, "peer") == 0)
		return (check_peer(text));
	if (strcmp(name, "peer-address") == 0)
		return (check_address(text, 0));
	if (strcmp(name, "servers") == 0)
		return (check_servers(text));
	if (strcmp(name, "rack") == 0)
		return (check_length(strlen(text),
		    sizeof(((struct bk_service_info *)NULL)->rack) - 1));
	if (strcmp(name, "region") == 0)
		return (check_length(strlen(text), BK_REGION_NAME_MAX));
	if (strcmp(name, "window") == 0)
		return (bk_window_parse(text, &items, &bytes));
	return (NULL);
}

/* Return whether `text` is a word that "bk-ledger config" prints to describe a
 * default, such as "none", instead of a real value. */
static bool
is_default_description(const struct bk_setting *s, const char *text)
{
	return (strcasecmp(text, s->builtin) == 0 &&
	    (strcmp(s->builtin, "none") == 0 || strchr(text, ' ') != NULL));
}

const char *
config_check(const struct bk_setting *s, const struct bk_config_line *line,
    int64_t *number)
{
	struct bk_opt o = {0, s->name, s->kind, BK_OPT_CONFIG, .value = number};
	const char *text = NULL, *why;
	bool flag;

	if (s->kind == BK_OPT_TEXT || s->kind == BK_OPT_LIST) {
		o.kind = BK_OPT_TEXT;
		o.value = &text;
	} else if (s->kind == BK_OPT_FLAG) {
		o.value = &flag;
	}
	if (strncmp(s->name, "keep-", 5) == 0)
		o.flags |= BK_OPT_NONE;
	if (strstr(s->name, "keep") != NULL)
		o.flags |= BK_OPT_RETENTION;
	if (bk_config_set(&o, line, BK_FROM_FILE, &why) == -1)
		return (why);
	if (text == NULL)
		return (NULL);
	if ((why = check_text(s->name, text)) != NULL)
		return (bk_setting_refusal(s, text, why));
	if (is_default_description(s, text))
		bk_log(BK_LOG_WARNING,
		    "%s: %s: '%s' is taken literally and does not select "
		    "the default; to get the default, omit the setting",
		    line->where, s->name, text);
	return (NULL);
}
