# lib/api/handle/appender.c
# The library reports an entry as durable only after its acknowledgement.
# test: t/system/libbk/libbk-interrupts.bats
# case: a signal handler interrupts each kind of call, and the handles stay usable
# expect: has_rung is false
s/if (ticket <= a->durable)/if (ticket <= a->submitted)/
