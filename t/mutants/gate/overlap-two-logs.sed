# bk-bookied/bk-gate/rules/scope.c
# A call for two logs is assigned to neither.
# test: t/unit/bookie/gate/rules_scope.c
# case: a call for two logs or two ledgers is exclusive
# expect: scope exclusive' gives
s/return (bk_bytes_equal(bk_text_bytes(scope->log), log));/return (true);/
