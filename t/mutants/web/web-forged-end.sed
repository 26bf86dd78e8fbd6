# bk-read/bk-web/search.c
# A command's output cannot pass for a line of bk-web.
# test: t/system/bk-web/searches.bats
# case: a command cannot forge the end, and a closed connection ends an idle one
# expect: forged: 
s/ && rest.data\[0\] == '{'//
