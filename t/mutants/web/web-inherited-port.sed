# bk-read/bk-web/access.c
# An inherited socket, which has no token, must have file permissions.
# test: t/system/bk-web/access.bats
# case: an inherited socket must be a Unix socket with permissions
# expect: was accepted
s/is_socket_file(a->sockets.names\[i\]))/true)/
