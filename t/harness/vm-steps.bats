#!/usr/bin/env bats
# The steps of "make check-vm" take their commands from the manual. CI does not run the
# steps, so these cases check that the manual still has those commands.

load ../lib/shell/common

# Prints the calls of "display" and "quoted" with constant arguments, and each assignment
# to $title, which they may use.
list_calls() {
	grep -hv '^#' "$top"/t/install/vm/{instructions.bash,steps/*} |
	    grep -oP '^title=.*|\b(display|quoted)( (\x27.*?\x27|"\$title"|[\w-]+(?![\w>])))+'
}

@test "the manual has each command that a step follows" {
	list_calls >calls
	grep -q '^display' calls
	bash -s "$top" <<-'END'
		pages=("$1"/man/bk-{operate.7,upgrade.7,ledger-backup.1})
		. "$1/t/install/vm/instructions.bash"
		zcat() { cat "${pages[@]}"; }
		while read -r call; do
			eval "$call" >found
			[[ $call = title=* || -s found ]] || { echo "not found: $call"; exit 1; }
		done <calls
	END
}

@test "bk-trouble(7) has each text that a step looks up" {
	local text
	grep -hoP "^\s*refers '.*?' '\K[^']*" "$top"/t/install/vm/steps/* >texts
	while read -r text; do
		grep -qF "$text" "$top/man/bk-trouble.7" || fail "not found: $text"
	done <texts
}
