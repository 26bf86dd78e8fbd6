# lib/config/keys/trust_config.c
# A key without a peers file is refused, because it would protect nothing.
# test: t/system/bk-bookied/guards.bats
# case: a key without a peers file is refused
# expect: expected exit code 78
s/settings->key_file != NULL && settings->peers_file == NULL/false/
