# lib/client/name/lock/writer_lock.c
# A writer does not take the lock of a live writer unless it is told to fence.
# test: t/unit/client/log/named_log.c
# case: a second writer is refused unless it takes over
# expect: a second writer is refused
s/if (holder.is_alive && !request->fence)/if (false)/
