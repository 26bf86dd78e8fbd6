# bk-bookied/bk-gate/rules/chains.c
# An append keeps the earlier ledgers of the page.
# test: t/system/bk-gate/rules.bats
# case: an append keeps the earlier ledgers of the page
# expect: expected EACCESS for 'commit
/^check_append(/,/^}/s/used \* sizeof(\*page\.ledgers)/0/
