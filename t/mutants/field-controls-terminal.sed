# bk-read/print/output.c
# A field that -o prints cannot control the terminal.
# test: t/system/bk-read/read-where.bats
# case: the control characters of a field are escaped on a terminal
# expect: shown '%{agent}
s/scope = ESCAPES_FIELDS/scope = ESCAPES_NOTHING/
