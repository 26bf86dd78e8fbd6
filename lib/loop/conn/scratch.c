/* scratch.c - allocates a thread's buffers, and frees them when it ends. */
#include "loop/conn/scratch.h"

#include <pthread.h>
#include <sys/mman.h>

static thread_local struct bk_scratch *scratch;
static pthread_key_t key;
static bool has_key;

static void
unmap(void *memory)
{
	(void)munmap(memory, sizeof(*scratch));
}

static void
create_key(void)
{
	has_key = pthread_key_create(&key, unmap) == 0;
}

struct bk_scratch *
bk_scratch(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	void *memory;

	if (scratch != NULL)
		return (scratch);
	memory = mmap(NULL, sizeof(*scratch), PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (memory == MAP_FAILED)
		return (NULL);
	(void)pthread_once(&once, create_key);
	if (has_key)
		(void)pthread_setspecific(key, memory);
	return (scratch = memory);
}
