/* profile.c - selects a thread's profile, and owns the memory of its values. */
#include "config/opt/profile.h"

#include "config/opt/opt_impl.h"
#include "crypto/trust.h"

#include <stdlib.h>

struct bk_profile_block {
	struct bk_profile_block *next;
	max_align_t data[];
};

static struct bk_profile program_profile = {.common = &bk_common};
static thread_local struct bk_profile *thread_profile;

struct bk_profile *
bk_profile(void)
{
	return (thread_profile != NULL ? thread_profile : &program_profile);
}

void
bk_profile_use(struct bk_profile *p)
{
	thread_profile = p;
}

void *
bk_opt_allocate(size_t size)
{
	struct bk_profile *p = bk_profile();
	struct bk_profile_block *block =
	    p->lacks_memory ? NULL : calloc(1, sizeof(*block) + size);

	if ((p->lacks_memory = block == NULL))
		return (NULL);
	block->next = p->blocks;
	p->blocks = block;
	return (block->data);
}

void
bk_profile_fini(struct bk_profile *p)
{
	struct bk_profile_block *block;

	bk_trust_close(p->trust);
	while ((block = p->blocks) != NULL) {
		p->blocks = block->next;
		free(block);
	}
}
