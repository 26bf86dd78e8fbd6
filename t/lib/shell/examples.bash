# Examples of the README and of the pages as tests: a block is a file "printed"
# of commands after "$ " and what they print, and runs as it stands there. Load
# after lib.
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells; variables of lib

# readme_block N: the README's Nth block of commands.
readme_block() {
	awk -v n="$1" '/^```sh/ {if (++i == n) on = 1; next}
	    /^```/ {on = 0} on' "$top/README"
}

# readme_file TAG [N]: the Nth of its blocks that are files of that kind.
readme_file() {
	awk -v tag="^\`\`\`$1\$" -v n="${2:-1}" '
	    $0 ~ tag { if (++i == n) on = 1; next }
	    /^```/ { on = 0 }
	    on' "$top/README"
}

# plain PAGE: its text, with lines as long as they want to be.
plain() {
	mandoc -T ascii -O width=200 "$top/man/$1" | sed 's/.\x08//g'
}

# examples PAGE: the commands of the page's EXAMPLES as a reader sees them, an
# empty line after each block.
examples() {
	plain "$1" | awk '
	    /^[A-Z]/ { on = $0 == "EXAMPLES"; next }
	    on && /^           / { print "$ " substr($0, 12); some = 1; next }
	    some { print ""; some = 0 }'
}

# display PAGE TITLE [N]: the Nth display under that heading of the page, as a
# reader sees it.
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

# has_displays PAGE N: so many are there, so that each is tested.
has_displays() {
	[ "$(plain "$1" | awk '/^           / { n += !inside; inside = 1; next }
	    { inside = 0 } END { print n + 0 }')" -eq "$2" ] ||
	    fail "$1 has displays that are not tested"
}

# page_block PAGE N: the page's Nth block of commands.
page_block() {
	examples "$1" | awk -v n="$2" -v RS= 'NR == n'
}

# has_blocks PAGE N: so many are there, so that each is tested.
has_blocks() {
	[ "$(examples "$1" | awk -v RS= 'END { print NR }')" -eq "$2" ] ||
	    fail "$1 has examples that are not tested"
}

commands() {
	sed -n 's/^\$ //p'
}

# The output it promises, as extended regular expressions, a line each.
patterns() {
	grep -v '^\$ ' | sed -E 's/[][().*+?^{}|\\]/\\&/g
	    s/~[^ ]*/[^ ]*/g; s/[0-9]+G/[0-9.]+[KMGT]/g
	    s/[0-9a-f]{8}-[0-9a-f-]+/[0-9a-f-]{36}/
	    s/^13:/[0-9]+:/; s,/ledgers,/[a-z0-9-]+,'
}

# run_printed: all of it in one shell; each promised line is printed, and
# nothing else.
run_printed() {
	commands <printed >script
	run -0 bash -e script
	patterns <printed >want
	matches "$output"
}

matches() {
	local pattern
	while IFS= read -r pattern; do
		grep -qxE -- "$pattern" <<<"$1" || fail "not printed: $pattern"
	done <want
	[ "$(grep -c . <<<"$1")" -eq "$(grep -c . want)" ] || fail "printed: $1"
}

# start_cron FILE: as "cron", with these lines as its only crontab; a minute passes
# in a second for it. In /run it has a lock against any other one.
start_cron() {
	start cron unshare -m sh -ec '
		mount -t tmpfs none /run
		mount -t tmpfs none /var/spool/cron/crontabs
		mount -t tmpfs none /etc/cron.d
		mount --bind /dev/null /etc/crontab
		install -m 600 "$1" /var/spool/cron/crontabs/root
		exec faketime -f "+0 x100" cron -f' sh "$1"
}

# cron_environment: what a crontab begins with to run our programs as we do.
cron_environment() {
	printf '%s=%s\n' PATH "$PATH" HOME "$dir" XDG_STATE_HOME "$XDG_STATE_HOME"
}
