# bk-bookied/daemon/admin_socket.c
# Only the bookie's user can write to the admin socket.
# test: t/unit/bookie/cluster/dir_rules.c
# case: only the bookie's user can write to the admin socket
# expect: the mode ignores the umask
s/ || chmod(path, 0600) == -1//
