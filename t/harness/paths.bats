#!/usr/bin/env bats
# The paths that sources, tests and documents mention exist.

load ../lib/shell/common

# missing_paths FILE...: prints each path below t, lib or a program's folder that the files
# mention and that does not exist. Outside t, only the paths of sources count, because others
# can be installed files. For a pattern, the folder before it must exist.
missing_paths() {
	perl -ne '
	    next unless m{\w/\w};
	    s/\$top"?\// /g;
	    while (m{(?<![\w\$/\\.=%-])(t/[\w./-]+|(?:lib|bk-\w+|hub-\w+)/[\w/-]+\.(?:[ch]|mk)\b)}g) {
		my ($path, $next) = ($1, substr($_, pos, 1));
		$path =~ s/[^\/]*$// if $next =~ /[*{\$%[]/;
		$path =~ s/\/[A-Z]+([\/.-].*)?$|\.+$//;
		print "$ARGV: $path\n" unless -e $path || $path =~ /\.a$/;
	    }' "$@"
}

# The tests in this folder make up trees of their own, and four others name built programs.
@test "each path that the tree mentions exists" {
	local files
	cd "$top"
	mapfile -t files < <(grep -rIl / Makefile README .ci .debian lib man bk-* hub-* t |
	    grep -vE '^t/harness/[^/]*\.bats|^\.debian/changelog' |
	    grep -vE '/Durable\.java|/report\.py|/powerloss/(meta|bookie)\.c')
	run -0 missing_paths "${files[@]}"
	[ -z "$output" ] || fail "$output"
}

@test "the check notices a missing file, folder and source" {
	echo 'See t/run, "$top"/t/gone.bats, t/lost/*.c, t/unit/*/x.c and lib/base/gone.c.' >text
	cd "$top"
	missing_paths "$dir/text" | cut -d ' ' -f 2 |
	    diff - <(printf '%s\n' t/gone.bats t/lost/ lib/base/gone.c)
}

@test "each file that a bats file loads exists" {
	grep -r --include='*.bats' '^load ' "$top/t" | sed 's,[^/]*:load \(.*\),\1.bash,' |
	    sort -u | xargs -d '\n' ls >/dev/null
}
