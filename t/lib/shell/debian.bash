# Creates a minimal Debian system in the folder $fresh, and runs commands in it as in a
# container. All mounts are made in private namespaces, so none is left behind.
# shellcheck shell=bash disable=SC2154

# new_debian SUITE [OPTION...]: creates the system. The options are those of mmdebstrap.
new_debian() {
	env -u GLIBC_TUNABLES unshare --mount mmdebstrap --quiet --variant=apt \
	    --aptopt='Acquire::Retries "5"' "${@:2}" "$1" "$fresh" >&2
}

# in_debian [NAME=VALUE]... COMMAND...: runs the command as root, without a locale. All
# processes that it starts end with it. The system is moved to /, because a plain chroot
# forbids user namespaces. The shell remains as process 1, which reaps orphans.
in_debian() {
	# shellcheck disable=SC2016 # expanded by the inner shell
	env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin \
	    unshare --mount --pid --fork --kill-child bash -ec '
		mount --bind "$0" "$0"
		cd "$0"
		mount -t proc proc proc
		mount -t sysfs -o ro sysfs sys
		mount -t devpts devpts dev/pts
		mount -t tmpfs -o size=64m,noexec tmpfs dev/shm
		mount --move . /
		chroot . env "$@"
		exit' "$fresh" "$@"
}
