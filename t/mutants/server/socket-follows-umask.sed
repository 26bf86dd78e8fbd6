# lib/daemon/conn/sockets.c
# A daemon's Unix socket is private whatever the umask.
# test: t/system/conventions/file-modes.bats
# case: the files and sockets of a server's daemons are closed to other users
# expect: not private: s 777
s/umask(077)/umask(0)/
