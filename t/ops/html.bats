#!/usr/bin/env bats
# make html: each page, and its links to the others lead somewhere.

load ../lib/shell/common

@test "pages for a browser link to each other" {
	local page link
	make -s -C "$top" html BUILD="$dir/build" >/dev/null
	cd build/html
	for page in "$top"/man/*.[1-8]; do
		grep -q '</html>' "${page##*/}.html"
	done
	[ "$(grep -ho 'href="bk[^"#]*' ./*.html | sort -u | wc -l)" -gt 10 ]
	while read -r link; do
		[ -e "$link" ] || fail "$link is not there"
	done < <(grep -ho 'href="[a-z][^"#:]*"' ./*.html | cut -d '"' -f 2)
}
