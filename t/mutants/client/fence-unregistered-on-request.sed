# lib/client/core/lac.c
# Only a recovery that accepts loss does without the fence of an unregistered bookie.
# test: t/unit/client/ledger/recover_rules.c
# case: a bookie without a registration must be fenced too
# expect: no entry is read
s/if (config->lose &&$/if (true \&\&/
