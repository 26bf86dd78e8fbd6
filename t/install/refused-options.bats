#!/usr/bin/env bats
# Compares the table of lib/check-upgrade with the programs. Each option of release
# 0.7.0, and each of its abbreviations, must be reported if and only if it is now refused.
# limit: 200 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2034,SC2154 # variables of common.bash and releases.bash
release=938f6ce229d5b7085f6c1e50974dbcb552f5af5e
load ../lib/shell/common
load ../lib/shell/releases

setup_file() {
	build_release
}

# spellings COMMAND...: prints each way to write an option, with a value if it needs one.
# The value is 0, which every kind of limit accepts without a unit.
spellings() {
	"$@" --complete | awk -F '\t' '{
		for (n = $1 ~ /^--/ ? 3 : 2; n <= length($1); n++)
			print substr($1, 1, n) ($2 ~ /[^?]$/ ? " 0" : "")
	}' | sort -u
}

# parses COMMAND...: the program knows the options. It does not need to accept the value.
parses() {
	"$@" --version >/dev/null 2>errors || grep -q "'0' " errors
}

# reported: prints the number of each line that the check reports.
reported() {
	{ DPKG_ROOT=$dir/root sh "$top/lib/check-upgrade" upgrade 2>&1 || :; } |
	    sed -n 's,^/[^:]*:\([0-9]*\): .*,\1,p'
}

@test "the check reports exactly the options that a program no longer parses" {
	local commands command option
	mapfile -t commands < <(ls "$old"; old bk-ledger --complete -- '' | sed 's/^/bk-ledger /; s/\t.*//')
	[ ${#commands[@]} -gt 30 ]
	mkdir -p root/etc
	for command in "${commands[@]}"; do
		[ "$command" != bk-ledger ] || continue
		# shellcheck disable=SC2086 # the variables hold several words
		while read -r option; do
			old parses $command $option || continue
			echo "@daily root $command $option" >>root/etc/crontab
			parses $command $option || echo "@daily root $command $option"
		done < <(old spellings $command)
	done >refused
	grep -x '@daily root bk-add --resume' refused
	reported | sed 's/$/p/' | sed -nf - root/etc/crontab | diff refused -
}

# The other options of bk-add conflicted with the unit's command, or selected another program.
@test "the check reports exactly the options of bk-add that a unit's program lacks" {
	local settings program conflicts option options
	mkdir -p root/etc/bk
	while read -r settings program conflicts; do
		conflicts+='|message|framed|whole|raw|unacked'
		options=$(old bk-add --complete | sed -n 's/^--\([^\t]*\).*/\1/p' | grep -vxE "$conflicts")
		for option in $options; do
			echo "OPTIONS=--$option" >"root/etc/bk/$settings"
			if "$program" --complete | cut -f 1 | grep -qx -- "--$option"; then
				prints_nothing reported || fail "$program has --$option"
			else
				[ "$(reported)" = 1 ] || fail "$program lacks --$option"
			fi
		done
		rm "root/etc/bk/$settings"
	done <<-'END'
		add-app.env bk-ship listen|skip-empty
		journal.env bk-journal listen|skip-empty|container|dry-run|exclude|rotated
		listen.env bk-listen follow|container|dry-run|exclude|rotated
	END
}
