# Helpers that extract the examples from the README and the manual pages and run
# them. In an example, commands begin with "$ " and the other lines are the expected
# output. Load this file after common.bash.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells; variables of lib

# readme_block N: prints the README's Nth fenced block.
readme_block() {
	awk -v n="$1" '/^```./ {if (++i == n) on = 1; next}
	    /^```/ {on = 0} on' "$top/README"
}

# plain PAGE: prints the formatted page, wide enough that examples do not wrap.
plain() {
	mandoc -T ascii -O width=200 "$top/man/$1" | sed 's/.\x08//g'
}

# examples PAGE: prints the commands of the page's examples, each after "$ ", with an
# empty line after each example. The examples are those of the EXAMPLES section and,
# in the page of a program, those that open the DESCRIPTION.
examples() {
	plain "$1" | awk -v page="$1" '
	    /^[A-Z]/ { on = $0 == "EXAMPLES" }
	    /^DESCRIPTION/ { on = page ~ /[18]$/ }
	    /^   [^ ]/ && page ~ /[18]$/ { on = 0 }
	    on && /^           / { print "$ " substr($0, 12); some = 1; next }
	    some { print ""; some = 0 }'
}

# display PAGE TITLE [N]: prints the Nth display (indented literal block) under the
# heading TITLE of the formatted page. N defaults to 1.
display() {
	plain "$1" | awk -v title="$2" -v n="${3:-1}" '
	    /^(   )?[^ ]/ {
		sub(/^ +/, "")
		on = $0 == title
		inside = 0
		next
	    }
	    on && /^           / {
		i += !inside
		inside = 1
		if (i == n)
			print substr($0, 12)
		next
	    }
	    { inside = 0 }'
}

# page_block PAGE N: prints the Nth example of the page.
page_block() {
	examples "$1" | awk -v n="$2" -v RS= 'NR == n'
}

# commands: prints the commands of the example on standard input, without prompts.
commands() {
	sed -n 's/^\$ //p'
}

# patterns: converts each output line of the example on standard input to an extended
# regular expression in which home paths and ledger ids may vary.
patterns() {
	grep -v '^\$ ' | sed -E 's/[][().*+?^{}|\\]/\\&/g
	    s/~[^ ]*/[^ ]*/g; s/^13:/[0-9]+:/'
}

# run_printed: runs the example in the file "printed" in one shell, and checks that it
# prints the lines shown in the example and no others.
run_printed() {
	commands <printed >script
	run -0 bash -e script
	patterns <printed >want
	matches "$output"
}

# matches TEXT: each pattern in the file "want" must match a line of TEXT, and TEXT
# must have as many lines as there are patterns.
matches() {
	local pattern
	while IFS= read -r pattern; do
		grep -qxE -- "$pattern" <<<"$1" || fail "missing output line: $pattern"
	done <want
	[ "$(grep -c . <<<"$1")" -eq "$(grep -c . want)" ] || fail "unexpected output: $1"
}

# inetd_stores LINE LOG: runs inetd with this line for port 5140, but on a free port, as the
# current user and on the test's cluster. What a client sends must reach the log.
inetd_stores() {
	local at program
	at=$(free_port)
	program=$(grep -oP '/bin/\Kbk-\w+' <<<"$1")
	printf '#!/bin/sh\necho $$ >"%s"\nPATH="%s" XDG_STATE_HOME="%s" exec %s "$@"\n' \
	    "$PWD/inetd-add.pid" "$PATH" "$XDG_STATE_HOME" "$program" >inetd-add
	chmod +x inetd-add
	sed "s/:5140 /:$at /; s/nobody:bk-[a-z]*/$(id -un)/
	    s,/[^ ]*/bin/$program,$PWD/inetd-add," <<<"$1" >inetd.conf
	start inetd /usr/sbin/inetd -i "$PWD/inetd.conf"
	wait_until 60 listens "$at"
	echo 'through inetd' | socat -t 120 - "TCP:127.0.0.1:$at"
	# In wait mode, the server would outlive inetd.
	if [[ $1 = *' wait '* ]]; then
		kill "$(<inetd-add.pid)"
		wait_until 60 has_ended "$(<inetd-add.pid)"
	fi
	[ "$(bk-read -n 1 "$2")" = 'through inetd' ]
	stop inetd
}

# start_cron FILE: starts cron, as the job "cron", with FILE as its only crontab and a
# clock that runs 100 times too fast. A private /run keeps its lock file apart from
# that of any other cron.
start_cron() {
	start cron unshare -m sh -ec '
		mount -t tmpfs none /run
		mount -t tmpfs none /var/spool/cron/crontabs
		mount -t tmpfs none /etc/cron.d
		mount --bind /dev/null /etc/crontab
		install -m 600 "$1" /var/spool/cron/crontabs/root
		LD_PRELOAD=$2 FAKETIME="+0 x100" exec cron -f' sh "$1" "$(clock_preload)"
}

# cron_environment: prints the crontab lines that give jobs the test's environment.
cron_environment() {
	printf '%s=%s\n' PATH "$PATH" HOME "$dir" XDG_STATE_HOME "$XDG_STATE_HOME" \
	    GLIBC_TUNABLES "$GLIBC_TUNABLES"
}
