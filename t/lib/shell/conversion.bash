# Checks of a server that "bk-server convert" has converted. Load after servers.bash.
# shellcheck shell=bash disable=SC2016,SC2029 # shells of the machines

# has_new_layout HOST: apart from the secrets, the machine's keys equal a new cluster's.
has_new_layout() {
	ssh "$1" 'for file in machines server-keys single-server; do
		. /usr/local/share/bk/bk-ledger/$file.sh
	    done
	    describe() (
		cd "$1"
		find . ! -name started ! -name revoked -printf "%p %m %u %g\n" | sort
		cat config transport
		cut -d " " -f 1,3- peers
	    )
	    read_machines
	    model=$(mktemp -d)/server-keys
	    make_server_keys $model
	    diff <(describe $model) <(describe $keys)
	    [ "$(ls -A /etc/bk | grep -v "^config$\|\.env$")" = server-keys ]'
}

# rejects_exported_keys HOST: no secret in /mnt/exported works on this server. The server's
# own key does, which shows that the commands are valid.
rejects_exported_keys() {
	local file command direct='--cluster zk://127.0.0.1/ledgers --auth-file'
	local password=/etc/bk/server-keys/zookeeper.auth
	ssh "$1" bk-add -m line "probe.$1"
	for command in "bk-ledger list --cluster bk://$1" "hub-sub --list --hub tcp://$1:4080" \
	    "bk-read $direct $password probe.$1 --bookie $1:3181"; do
		ssh "$1" "$command" >/dev/null
		for file in reader writer admin; do
			run -77 ssh "$1" "install -m 600 /mnt/exported/$file.key /root/old.key
			    $command --key-file /root/old.key"
		done
	done
	for file in reader writer; do
		run -77 ssh "$1" "bk-ledger list $direct /mnt/exported/$file.auth"
	done
}
