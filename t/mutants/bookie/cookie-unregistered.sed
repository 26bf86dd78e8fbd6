# bk-bookied/cluster/identity/cookie.c
# A bookie with data refuses a metadata store that lacks its cookie.
# test: t/unit/bookie/cluster/cookie_rules.c
# case: a bookie starts only on its own directories
# expect: data without a cookie in the metadata store is refused
/^check_complete(/,/^}/s/!k->stored && k->data == NULL/!k->stored/
