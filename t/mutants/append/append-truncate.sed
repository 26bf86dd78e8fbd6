# bk-bookied/bk-gate/rules/chains.c
# A peer neither truncates a log nor changes its settings.
# test: t/system/bk-gate/rules.bats
# case: a machine can neither truncate its log nor change its retention
# expect: expected EACCESS for 'set -bk/chains
/^check_change(/,/^}/s/return (rules_need_manager(/return (0 \&\& rules_need_manager(/
