/*
 * config.h - configuration files. Each line holds the long name of an option and
 * its value, in the syntax of base/text.h. "include FILE" reads another file at
 * that point, relative to this one.
 *
 * Read are the file of -C or BK_CONFIG alone, or else
 * $XDG_CONFIG_HOME/bk/config (~/.config) and, weaker, /etc/bk/config.
 */
#ifndef BK_CONFIG_H
#define BK_CONFIG_H

#include "base/buf.h"
#include "tool/opt/opt.h"

#include <limits.h>

#define BK_CONFIG_SYSTEM "/etc/bk/config"
#define BK_CONFIG_DEPTH 8    /* files that include each other */
#define BK_CONFIG_LINE 65536 /* bytes of a line */

/* One setting from a file or from the environment. */
struct bk_config_line {
	const char *name;    /* as typed */
	const char *value;   /* NULL if the name stands alone */
	const char *literal; /* the value with its "=", quotes and CRs */
	const char *where;   /* "FILE:LINE", or the name of the variable */
};

/* Receives one setting, which is valid during the call. Returns 0, or -1 with *why
 * (static or thread-local text). */
typedef int bk_config_fn(void *arg, const struct bk_config_line *line,
    const char **why);

/* Hand over each setting of a file in order. 0; or -1 with why filled: "FILE:
 * LINE: what" or "FILE: No such file ..."; errno is ENOENT only when the file
 * itself is missing. */
int bk_config_read(const char *path, bk_config_fn *set, void *arg, char *why,
    size_t whylen);
/* The same from text, for tests; include finds files relative to dir. */
int bk_config_text(const char *text, size_t len, const char *name,
    bk_config_fn *set, void *arg, char *why, size_t whylen);

/* Reads an environment variable. Returns false if it is unset or empty. */
bool bk_config_variable(const char *variable, struct bk_config_line *line);
/* Sets an option from a line, as bk_opt_set() does from text. */
int bk_config_set(struct bk_opt *o, const struct bk_config_line *line,
    enum bk_opt_origin origin, const char **why);
/* Whether a literal value, such as "= /srv/bk", means the directory dir. */
bool bk_config_means_dir(struct bk_bytes literal, const char *dir);

/* The user's file; "" without a home. */
void bk_config_user(char path[PATH_MAX]);

/* Set the options of a program from the config files that count. 0, or -1 after
 * reporting the first mistake in them. Settings of other programs are passed
 * over. */
int bk_config_apply(const struct bk_program *p);

/* A setting some program of the family takes (settings.c). */
struct bk_setting {
	const char *name;
	const char *builtin;  /* default, as text for people */
	const char *programs; /* who takes it */
	const char *effect;   /* what it does; of a limit, what happens there */
	enum bk_opt_kind kind;
	int64_t min, max; /* of a number; a max of 0 means no limit */
};
/* There are to be no more of them: each is a question to whoever sets up a
 * machine. */
#define BK_SETTINGS_MAX 40
/* A bookie needs more memory than the minimum of the setting, which suits a hub. */
#define BK_BOOKIE_MEMORY_MIN (2 << 20)

/* All of them, sorted by name, ended by name NULL. */
extern const struct bk_setting bk_settings[];
/* Finds a setting by any spelling of its name, or returns NULL. */
const struct bk_setting *bk_setting_find(const char *name);

#endif
