# Functions for the steps that follow bk-operate(7) and the advice of "bk-ledger status"
# on a machine where every supplied unit runs.
# shellcheck shell=bash disable=SC2154 # boot sets $step

clients=(bk-ship@copy bk-ship@app bk-journal hub-sub@jobs)
received=/var/lib/hub-sub-jobs/received

# section TITLE: prints the source of this section of the installed pages, unescaped.
section() {
	zcat /usr/share/man/{man7/bk-{operate,upgrade}.7,man1/bk-ledger-backup.1}.gz |
	    sed 's/\\&//g; s/\\e/\\/g' |
	    awk -v title="$1" '/^\.S[hs] / { on = substr($0, 5) == title } on'
}

# display TITLE [N]: prints the Nth display of the section.
display() {
	section "$1" | awk -v n="${2:-1}" '/^\.Ed/ { on = 0 } on; /^\.Bd/ { on = ++i == n }'
}

# quoted TITLE TEXT: prints the section's first quoted command that contains TEXT.
quoted() {
	section "$1" | sed -n 's/ [.,;]$//; s/^\.Ql //p' | grep -F -- "$2" | sed -n 1p
}

# follow COMMAND...: runs the shell commands that COMMAND prints, which must succeed.
# The variable "edit" may hold a sed script that replaces the page's example values.
follow() {
	local script
	script=$("$@" | sed "${edit:-}")
	[ -n "$script" ] || { echo "no such instruction: $*"; return 1; }
	echo "\$ ${script//$'\n'/$'\n'  }"
	timeout 600 bash -e -o pipefail -c "$script"
}

# reports PROBLEM: a problem in the output of status matches this regular expression.
reports() {
	bk-ledger status --all >report || :
	grep -qE "^problem.*$1" report
}

# advice PROBLEM [N]: waits for the problem, and prints the Nth command that status
# gives for it.
advice() {
	within 180 reports "$1" >&2 || cat report >&2
	awk -F'\t' -v problem="$1" -v n="${2:-1}" '
	    $1 == "problem" { on = !found && $2 ~ problem; found += on; next }
	    on && ++i == n { print $2 }' report
}

# check_restored: runs the check that follows a restore, and the repairs that it advises.
# Stopping all units at once can leave a writer's last entry with only one copy.
check_restored() {
	! follow display 'After either procedure' 2 >findings || return 0
	cat findings
	follow sed -n 's/.*mend: \(bk-ledger replicate .*\)/\1/p' findings
	follow display 'After either procedure' 2
}

# refers_to_restore PROBLEM: the second fix is the restore procedure of bk-operate(7).
refers_to_restore() {
	[ "$(advice "$1" 2)" = 'man bk-operate' ]
	grep -q 'see RESTORING METADATA$' report
}

# refers PROBLEM TEXT: status advises reading bk-trouble(7), which has this text.
refers() {
	[ "$(advice "$1")" = 'man bk-trouble' ]
	zgrep -qF "$2" /usr/share/man/man7/bk-trouble.7.gz
}

pid_of() {
	systemctl show -P MainPID "$1"
}

# recovers: status soon finds no problem.
recovers() {
	within 180 eval 'bk-ledger status --all >report' || { cat report; return 1; }
}

# has_line LOG TEXT
has_line() {
	bk-read "$1" 2>/dev/null | grep -F "$2" >/dev/null
}

# works: the cluster is healthy, and each shipper and worker handles new input.
works() {
	local n
	n=$(($(wc -l <published) + 1))
	recovers
	seq -f "round $n line %.0f" 20 >>/var/log/app.log
	systemd-cat echo "$step round $n."
	echo "job $n" | tee -a published | hub-pub jobs
	within 180 grep -qsx "job $n" $received
	within 180 stores app /var/log/app.log
	within 180 stores app.guest /var/log/app.log
	within 180 has_line journal.guest "$step round $n."
	runs {bk-bookied,hub-relay}.{service,socket} bk-replicate bk-compact.timer "${clients[@]}"
}

# enable_all_units [BOOKIE...]: enables every unit, and these further bookies. The worker
# runs out of memory on the message "big", and the subscription "audit" keeps all messages.
enable_all_units() {
	local units
	begin
	rm -rf /var/lib/private/hub-sub-jobs saved
	# bk-journal need not ship the entries of the earlier steps.
	journalctl -q --rotate --vacuum-size=1
	: >published
	: >/var/log/app.log
	printf '%s\n' FILE=/var/log/app.log LOG=app >/etc/bk/add-copy.env
	cat >/etc/bk/sub-jobs <<-'END'
		#!/bin/sh
		read -r message
		[ "$message" != big ] || exec tail /dev/zero
		echo "$message" >>received
	END
	chmod +x /etc/bk/sub-jobs
	echo 'OPTIONS=--max-tries 2 --dead-letter dead' >/etc/bk/sub-jobs.env
	follow quoted 'One machine' 'systemctl enable'
	systemctl -q enable {bk-bookied,hub-relay}.socket
	systemctl restart bk-cluster
	hub-sub -s jobs -c 0 jobs
	hub-sub -s audit -c 0 jobs
	units=(bk-replicate bk-compact.timer bk-ship@copy bk-journal hub-sub@jobs "$@")
	# A reload of systemd takes seconds, and the page's command causes one anyway.
	systemctl -q enable --no-reload "${units[@]}"
	follow quoted 'Collecting logs from many machines' 'systemctl enable'
	systemctl start "${units[@]}"
}

# Saves every log and reboots. The step then starts again; see compare_if_rebooted.
save_and_reboot() {
	local log
	works
	mkdir saved
	for log in $(bk-ledger list --names -o '%n\n'); do
		bk-read "$log" >"saved/$log"
	done
	touch "$step.rebooted"
	echo @reboot
	systemctl reboot
	sleep infinity
}

# After the reboot, checks that all units work and that nothing is lost or repeated,
# runs the command given as the arguments, and ends the step.
compare_if_rebooted() {
	local file
	[ -e "$step.rebooted" ] || return 0
	within 600 runs bk-cluster bk-replicate "${clients[@]}"
	works
	for file in saved/*; do
		bk-read "${file#*/}" >stored
		cmp -n "$(wc -c <"$file")" "$file" stored
	done
	hub-sub -s audit --drain jobs | cmp - published
	# A worker may repeat a job.
	cmp <(sort -u $received) <(grep -vx big published | sort)
	bk-ledger check --deep
	prints '' systemctl list-units --no-legend --failed 'bk-*' 'hub-*'
	"$@"
	exit
}
