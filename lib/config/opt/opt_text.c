/* opt_text.c - interprets paths, rates and address lists in option values. */
#include "base/text/text.h"
#include "config/opt/opt_impl.h"
#include "config/opt/opt_type.h"
#include "config/opt/profile.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCAL "local:"
#define UNIX "unix:"

static char *
keep_joined(const char *a, const char *b)
{
	static char empty[1];
	char *text = bk_opt_allocate(strlen(a) + strlen(b) + 1);

	if (text == NULL)
		return (empty);
	(void)stpcpy(stpcpy(text, a), b);
	return (text);
}

char *
bk_opt_keep(const char *text)
{
	return (text != NULL ? keep_joined("", text) : NULL);
}

const char *
bk_opt_expand_home(const char *path)
{
	size_t len = strcspn(path, "/");
	const char *home = len == 1 ? getenv("HOME") : NULL;
	const struct passwd *entry;
	char user[256];

	if (*path != '~')
		return (path);
	if (home == NULL || *home != '/') {
		(void)snprintf(user, sizeof(user), "%.*s", (int)len - 1,
		    path + 1);
		entry = len == 1 ? getpwuid(getuid()) : getpwnam(user);
		if (entry == NULL)
			return (path);
		home = entry->pw_dir;
	}
	return (keep_joined(home, path + len));
}

static bool
has_file(const char *dir, const char *name, struct stat *st)
{
	char path[PATH_MAX];

	return ((size_t)snprintf(path, sizeof(path), "%s/%s", dir, name) <
		sizeof(path) &&
	    stat(path, st) == 0);
}

/*
 * Detect data in a directory whose name is a setting's unparsed value, `literal`,
 * with any "=", quotes and "~". `dir` is the parsed value. Look for `literal` in the
 * working directory and in "/", where services run. Returns an error message if
 * such a directory holds data, or NULL.
 */
static const char *
find_misplaced(const char *dir, const char *literal, const char *marker)
{
	static thread_local char why[1000];
	const char *places[] = {literal, keep_joined("/", literal)};
	struct stat old, now;
	char path[PATH_MAX];

	/* Data cannot be misplaced if the setting's unparsed value, `literal`,
	 * equals the parsed directory name, `dir`. An empty `literal`, which
	 * results from a config line such as "data=DIR", names no directory. */
	if (*literal == '\0' || strcmp(dir, literal) == 0)
		return (NULL);
	for (size_t i = 0; i < 2; i++) {
		if (!has_file(places[i], marker, &old) ||
		    (has_file(dir, marker, &now) && old.st_dev == now.st_dev &&
			old.st_ino == now.st_ino))
			continue;
		(void)snprintf(why, sizeof(why),
		    "means '%.300s', but data is stored under '%.300s', "
		    "where an earlier release put it by taking the value "
		    "literally; stop the programs that use that data, "
		    "then move it to '%.200s'",
		    dir, realpath(places[i], path) != NULL ? path : places[i],
		    dir);
		return (why);
	}
	return (NULL);
}

/* Return whether `dir` looks like a comma-separated list of directories rather
 * than one path. A comma in the name of an existing directory does not
 * count. */
static bool
has_new_comma(const char *dir)
{
	char *path = bk_opt_keep(dir), *comma = strrchr(path, ',');

	if (comma == NULL || comma[1] == '\0')
		return (false);
	comma[strcspn(comma, "/")] = '\0';
	return (access(path, F_OK) == -1);
}

/* Return an error message if a directory does not exist and its name looks like
 * a mistake. Otherwise return NULL. Without this check, the misnamed directory
 * would be created silently. */
static const char *
find_ambiguity(const char *dir)
{
	if (*dir == '\0' || access(dir, F_OK) == 0)
		return (NULL);
	if (*dir == '~' || strchr(dir, '$') != NULL)
		return ("is not an existing directory; $VARIABLE is not "
			"expanded, nor is ~USER for an unknown user; write "
			"the full path, or create the directory first if the "
			"name is meant literally");
	if (has_new_comma(dir) || strstr(dir, "; ") != NULL ||
	    strstr(dir, ";/") != NULL || strstr(dir, ":/") != NULL ||
	    strstr(dir, " /") != NULL)
		return ("looks like a list of several directories; repeat "
			"the setting for each directory, or create the "
			"directory first if this is a single name");
	if (strpbrk(dir, "\"\\") != NULL ||
	    strchr(",;'", dir[strlen(dir) - 1]) != NULL)
		return ("is not an existing directory, and seems to contain "
			"a stray quote, backslash, comma or semicolon; "
			"remove that character, or create the directory "
			"first if the character is part of the name");
	return (NULL);
}

/* Expand "~" in a directory name and check the name for mistakes. `marker` is
 * the name of a file whose presence shows that a directory holds data. Returns
 * NULL with *why on failure. */
static const char *
resolve_dir(const char *value, const char *literal, const char *marker,
    const char **why)
{
	const char *dir = bk_opt_expand_home(value);

	*why = find_misplaced(dir, literal != NULL ? literal : value, marker);
	if (*why == NULL && literal != NULL)
		*why = find_ambiguity(dir);
	return (*why == NULL ? dir : NULL);
}

/* Returns the directory DIR if `uri` has the form "local:DIR", or else NULL. */
static const char *
local_dir(const char *uri)
{
	return (strncasecmp(uri, LOCAL, strlen(LOCAL)) == 0 ?
		uri + strlen(LOCAL) :
		NULL);
}

static const char *
resolve_store(const char *dir, const char *literal, const char **why)
{
	if (literal != NULL) {
		literal = local_dir(literal) != NULL ? local_dir(literal) : dir;
		dir = bk_text_unquote(bk_opt_keep(dir), why);
	}
	if (dir != NULL)
		dir = resolve_dir(dir, literal, "data.mdb", why);
	return (dir != NULL ? keep_joined(LOCAL, dir) : NULL);
}

/* Removes the blanks around the separators of a list. */
static const char *
resolve_list(const char *value, const char *separators)
{
	char *list = bk_opt_keep(value), *to = list;

	for (char *at = bk_opt_keep(value);; at++) {
		char *item = at, separator;

		at += strcspn(at, separators);
		separator = *at;
		*at = '\0';
		to = stpcpy(to, bk_text_trim(item));
		if (separator == '\0')
			return (list);
		*to++ = separator;
	}
}

/* Removes "/s", "/sec" or "/second" from a rate. */
static const char *
resolve_rate(const char *value)
{
	char *size = bk_opt_keep(value), *per = strchr(size, '/');

	if (per != NULL &&
	    (strcasecmp(per, "/s") == 0 || strcasecmp(per, "/sec") == 0 ||
		strcasecmp(per, "/second") == 0))
		*per = '\0';
	return (size);
}

/* Expand "~" if `type` is a path, unless a file has that name literally. */
static const char *
resolve_path(const char *type, const char *value)
{
	char *literal;

	if (!bk_opt_type_has(type, BK_TYPE_PATH) || *value != '~')
		return (value);
	literal = bk_opt_keep(value);
	if (bk_opt_type_has(type, BK_TYPE_GLOB))
		literal[strcspn(literal, "/")] = '\0';
	return (access(literal, F_OK) == 0 ? value : bk_opt_expand_home(value));
}

void
bk_opt_resolve_operands(const struct bk_program *p, char **operands, int n)
{
	char type[BK_TYPE_NAME_MAX];

	for (int i = 0; i < n; i++)
		if (*operands[i] == '~' &&
		    bk_opt_operand_type(p->usage, i, type))
			operands[i] =
			    bk_opt_keep(resolve_path(type, operands[i]));
}

static bool
equals(const char *text, const char *word)
{
	return (text != NULL && strcmp(text, word) == 0);
}

static const char *
resolve(const struct bk_opt *o, const char *value, const char *literal,
    const char **why)
{
	if (equals(o->name, "data") || equals(o->name, "journal"))
		return (resolve_dir(value, literal, "current", why));
	if (o->kind == BK_OPT_SIZE &&
	    (equals(o->name, "rate") || equals(o->name, "compact-rate")))
		return (resolve_rate(value));
	if (equals(o->name, "cluster"))
		return (local_dir(value) != NULL ?
			resolve_store(local_dir(value), literal, why) :
			resolve_list(value, ",;"));
	if ((o->flags & BK_OPT_CONFIG) != 0 &&
	    strncmp(value, UNIX, strlen(UNIX)) == 0)
		value =
		    keep_joined(UNIX, bk_opt_expand_home(value + strlen(UNIX)));
	if (equals(o->name, "hub") || equals(o->name, "peer"))
		return (
		    resolve_list(value, equals(o->name, "hub") ? "," : ",="));
	return (resolve_path(o->arg, value));
}

int
bk_opt_set_typed(struct bk_opt *o, const char *value, const char *literal,
    enum bk_opt_origin origin, const char *where, const char **why)
{
	if (o->origin > origin)
		return (0);
	if (value != NULL && (value = resolve(o, value, literal, why)) == NULL)
		return (-1);
	if (bk_profile()->lacks_memory) {
		*why = OUT_OF_MEMORY;
		return (-1);
	}
	return (bk_opt_set(o, value, origin, where, why));
}
