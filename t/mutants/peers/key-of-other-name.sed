# lib/crypto/trust.c
# A key stands only for the peer on its line.
# test: t/unit/hub/requests/peer_keys.c
# case: a hub refuses a region that has the key of another region
# expect: it sends no request to north's key
/^bk_trust_expects(/,/^}/s/matches_name(&t->lines.all\[i\], name) &&//
