/*
 * config.h - configuration files. Each line holds the long name of an option
 * and its value, in the syntax of base/text/text.h. "include FILE" reads another
 * file at that point, relative to the including file.
 *
 * If -C or BK_CONFIG names a file, only that file is read. Otherwise,
 * $XDG_CONFIG_HOME/bk/config (by default in ~/.config) overrides
 * /etc/bk/config.
 */
#ifndef BK_CONFIG_H
#define BK_CONFIG_H

#include "base/buf.h"
#include "config/opt/opt.h"

#include <limits.h>

#define BK_CONFIG_SYSTEM "/etc/bk/config"
/* The service bk-cluster creates this file. BK_CONFIG_SYSTEM overrides its settings. */
#define BK_CONFIG_MACHINE "/var/lib/bk-cluster/config"
#define BK_BOOKIE_PORT "3181"
#define BK_HUB_PORT "4080"
#define BK_CONFIG_DEPTH 8    /* Maximum nesting depth of includes. */
#define BK_CONFIG_LINE 65536 /* Maximum length of a line. */

/* One setting from a file or from the environment. */
struct bk_config_line {
	const char *name;  /* The setting's name as the user wrote it. */
	const char *value; /* NULL if the line has a name but no value. */
	/* The value exactly as it was written, including any "=", quotes and
	 * carriage returns. */
	const char *literal;
	/* "FILE:LINE", or the name of the environment variable. */
	const char *where;
};

/* Callback that receives one setting, which is valid only during the call.
 * Returns 0, or -1 after pointing *why at a static or thread-local error
 * message. */
typedef int bk_config_fn(void *arg, const struct bk_config_line *line,
    const char **why);

/* Pass each setting of a file to set(), in order. Returns 0, or -1 with a
 * message in `why` that names the file and line. errno is ENOENT only if the
 * file itself, not an included one, is missing. */
int bk_config_read(const char *path, bk_config_fn *set, void *arg, char *why,
    size_t whylen);
/* Like bk_config_read(), but parses text in memory, for tests. `name` is the
 * file name to use in messages and for resolving relative includes. */
int bk_config_text(const char *text, size_t len, const char *name,
    bk_config_fn *set, void *arg, char *why, size_t whylen);

/* Fill *line with the value of an environment variable. Returns false if the
 * variable is unset or empty. */
bool bk_config_variable(const char *variable, struct bk_config_line *line);
/* Set an option from a config file line or an environment variable, unless a
 * source with higher precedence has set it. Returns 0, or -1 with the reason in
 * *why. */
int bk_config_set(struct bk_opt *o, const struct bk_config_line *line,
    enum bk_opt_origin origin, const char **why);
/* Return whether `literal`, the unparsed value of a setting, names the
 * directory `dir`. Parsing removes any "=" and quotes and expands "~", so that
 * "= /srv/bk" names /srv/bk. */
bool bk_config_means_dir(struct bk_bytes literal, const char *dir);

/* Get the path of the user's config file, or "" if there is no home directory that
 * the user can enter. */
void bk_config_user(char path[PATH_MAX]);

/* Use the settings of `program` instead of those of the running program. */
void bk_config_set_self(const char *program);
/* Return the scope of this process: its program, or "PROGRAM@INSTANCE". */
const char *bk_config_self(void);
/* Return whether a bookie's instance name is a number, which is its port. */
bool bk_config_is_port(const char *instance);
/* Set a program's options from the loaded lines (config_table.h) that apply to
 * `who`. Returns 0, or -1 after logging the first error. */
int bk_config_apply(const struct bk_program *p, const char *who);

/* After bk_opt_parse() has failed, set the options from all sources again, and skip those
 * that are unknown or invalid. Returns -1 if a source is unreadable. */
int bk_opt_salvage(const struct bk_program *p, int argc, char **argv);

/* A setting that at least one program accepts in a config file (settings.c). */
struct bk_setting {
	const char *name;
	const char *builtin;  /* The default value, for display. */
	const char *programs; /* The programs that use the setting. */
	const char *effect; /* The description that bk-ledger config prints. */
	enum bk_opt_kind kind;
	int64_t min, max; /* Numeric range; a max of 0 means no limit. */
};
/* An upper bound on the number of settings, for sizing arrays. */
#define BK_SETTINGS_MAX 64
/* The smallest value of the setting "memory" that a bookie accepts, in bytes.
 * Hubs accept smaller values, down to the minimum in the table bk_settings. */
#define BK_BOOKIE_MEMORY_MIN (2 << 20)

/* All settings, sorted by name and terminated by a NULL name. */
extern const struct bk_setting bk_settings[];
/* Find a setting by name, ignoring letter case, "-" and "_". Returns NULL if
 * there is none. */
const struct bk_setting *bk_setting_find(const char *name);
/* Return a thread-local message that explains why `name` is refused. */
const char *bk_setting_unknown(const char *name);
/* Return the error text for an invalid `value` of the setting `s`; `s` may be
 * NULL. The text is normally `why`. The exception is a word such as "never",
 * which "bk-ledger config" displays as the default but which is not a valid
 * value. The text then advises omitting the setting. */
const char *bk_setting_refusal(const struct bk_setting *s, const char *value,
    const char *why);

#endif
