# bk-bookied/bk-gate/link.c
# A new session removes the fence of the one that it replaces.
# test: t/unit/meta/gate_link.c
# case: a limited key's total of locks survives a resumption
# expect: the replaced session cannot write
s/if (expired != 0)/if (false)/
