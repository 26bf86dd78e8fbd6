/* dynamic.c - loads a shared library whose names may be taken already. */
#include "base/os/dynamic.h"

#include <dlfcn.h>
#include <string.h>

#ifndef RTLD_DEEPBIND
#define RTLD_DEEPBIND 0 /* musl lacks it. */
#endif

void *
bk_dynamic_open(const char *library, const char *symbol, const char *owner)
{
	const void *address = dlsym(RTLD_DEFAULT, symbol);
	int flags = RTLD_NOW | RTLD_LOCAL;
	Dl_info found;

	/* The flag is not always set, because it also bypasses a replacement of
	 * malloc(), and AddressSanitizer refuses it. */
	if (address != NULL && dladdr(address, &found) != 0 &&
	    strstr(found.dli_fname, owner) == NULL)
		flags |= RTLD_DEEPBIND;
	return (dlopen(library, flags));
}
