# Shippers and queues that work on the machines of servers.bash, and the checks of their data.
# shellcheck shell=bash disable=SC2016,SC2029,SC2154 # shells of the machines; variables of lib

workers=()

# start_work HOST: starts a shipper, a worker, and a service that feeds both with numbers. It
# records each number whose job was acknowledged. Each host has its own logs and topic.
# The service skips jobs while the worker has a backlog, which a slow worker would never finish.
start_work() {
	local worker=$1
	workers+=("$worker")
	ssh "$worker" 'cat >/usr/local/bin/feed; chmod +x /usr/local/bin/feed' <<-'END'
		#!/bin/sh
		while [ ! -e /mnt/stop ]; do
			n=$(($(wc -l </var/log/app.log) + 1))
			echo $n >>/var/log/app.log
			backlog=$(hub-sub -s jobs --lag jobs.$1) || backlog=0
			if [ "$backlog" -lt 10 ] && hub-pub -m $n jobs.$1; then
				echo $n >>/mnt/published.$1
			fi
			sleep 0.5
		done
	END
	ssh "$worker" 'cat >/etc/systemd/system/feed.service' <<-'END'
		[Service]
		ExecStart=/usr/local/bin/feed %H
		[Install]
		WantedBy=multi-user.target
	END
	ssh "$worker" 'touch /var/log/app.log /mnt/published.$HOSTNAME
	    printf "%s.$HOSTNAME\n" TOPICS=jobs "COMMAND=bk-add results" >/etc/bk/sub-jobs.env
	    systemctl enable --now bk-ship@app hub-sub@jobs'
	wait_until 120 ssh "$worker" hub-sub -s jobs --lag "jobs.$worker"
	ssh "$worker" systemctl enable --now feed
	await_progress
}

# has_more LOG NUMBER
has_more() {
	[ "$(ssh "$worker" bk-read -n 1 "$1" 2>read.log)" -gt "$2" ] 2>/dev/null
}

# On each host, a line and a job that are written from now on are processed.
await_progress() {
	local worker written
	for worker in "${workers[@]}"; do
		written=$(ssh "$worker" 'wc -l </var/log/app.log')
		wait_until 300 has_more "app.$worker" "$written"
		wait_until 300 has_more "results.$worker" "$written"
	done
}

has_everything() {
	ssh "$worker" "! systemctl -q is-active feed && bk-read app.$worker | cmp - /var/log/app.log"
} 2>read.log

has_all_jobs() {
	ssh "$worker" bk-read "results.$worker" >finished &&
	    ! grep -vxFf finished "machines/shared/published.$worker"
}

finish_work() {
	local worker
	await_progress
	touch machines/shared/stop
	for worker in "${workers[@]}"; do
		wait_until 300 has_everything
		wait_until 300 has_all_jobs
	done
	await_health
	ssh "${from:-one}" bk-ledger check --deep
}

# on_each COMMANDS: runs them on each server.
on_each() {
	local host
	for host in "${servers[@]}"; do
		ssh "$host" "$1"
	done
}

stop_units() {
	local worker
	for worker in "${workers[@]}"; do
		ssh "$worker" "systemctl stop feed; $(procedure 'RESTORING METADATA')"
	done
	on_each "$(procedure 'RESTORING METADATA')"
}

start_units() {
	local host
	for host in "${servers[@]}" "${workers[@]}"; do
		ssh "$host" "$(display bk-operate.7 'After either procedure' 3)"
	done
}

# A restore loses the jobs and the results since the backup.
forget_jobs() {
	local worker
	for worker in "${workers[@]}"; do
		: >"machines/shared/published.$worker"
	done
}

# Follows "After either procedure", whose first hub runs by hand.
finish_restore() {
	on_each "$(procedure 'After either procedure')"
	ssh one bk-server init
	ssh one 'systemd-run --unit first-hub --uid bk hub-relay -C /etc/bk/config --restored'
	wait_until 300 ssh one 'hub-relay --list hubs | grep -w 4'
	ssh one systemctl stop first-hub
	forget_jobs
	start_units
}
