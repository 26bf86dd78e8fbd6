/* seal_option.c - loads the keys of --seal, and decides whether the run changes the mark
 * of a sealed subscription. */
#include "hub-sub/conf/seal_option.h"

#include "config/keys/keyring_file.h"
#include "config/opt/opt.h"

void
seal_option_parse(struct options *o, const char *path)
{
	if (path == NULL)
		return;
	o->prefs.sets_encrypted =
	    o->task == TASK_READ && o->subscriber != NULL && o->count == 0;
	o->prefs.is_encrypted = path[0] != '\0';
	if (o->prefs.is_encrypted)
		o->keyring = bk_keyring_load(path);
	else if (!o->prefs.sets_encrypted)
		bk_usage("--seal needs a key file, except with -s and -c 0");
}
