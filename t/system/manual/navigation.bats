#!/usr/bin/env bats
# Checks that readers can find things in the manual: by keyword, by command and by reference.

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples

# Installs the programs and their pages, once for all tests.
install_manual() {
	export MANPATH=$BATS_FILE_TMPDIR/root/opt/bk/share/man
	[ ! -d "$MANPATH" ] || return 0
	env -u MAKEFLAGS make -s -C "$top" -o all BUILD="$build" install-programs \
	    DESTDIR="$BATS_FILE_TMPDIR/root" PREFIX=/opt/bk
}

@test "man -k finds the pages for common subjects" {
	local word pages page
	install_manual
	mandb -q -u -C /dev/null "$MANPATH"
	while read -r word pages; do
		man -k "$word" >found
		for page in $pages; do
			grep "^$page (" found || fail "man -k $word does not find $page"
		done
	done <<-END
	syslog bk-listen
	python bk-python
	rotated bk-ship bk-shipping
	search bk-read bk-ledger-index
	browser bk-web
	retention bk-ledger-retention hub-pub
	backup bk-ledger-backup bk-operate
	upgrade bk-upgrade
	queue bk-queues hub-sub
	replay bk-queues
	journald bk-journal
	decommission bk-ledger-bookies
	monitor bk-ledger-status
	troubleshoot bk-trouble
	tls bk
	encrypt bk
	requeue bk-queues
	container bk-ship bk-shipping
	END
}

# passage PAGE TITLE: prints the text under this heading or option on one line.
passage() {
	sed -n "/^\.\(Ss\|It\) $2/,/^\.\(S[hs]\|It\) /p" "$top/man/$1" | sed '$d' | tr '\n' ' '
}

@test "the words that people search for lead to their answers" {
	local page title word answer
	while IFS='|' read -r page title word answer; do
		passage "$page" "$title" >text
		grep -qF -- "$word" text || fail "$page lacks '$word' under $title"
		grep -qF -- "$answer" text || fail "$page lacks '$answer' under $title"
	done <<-'END'
	hub-sub.1|Fl j|parallel|-jobs
	hub-sub.1|Fl -skip|purge|--skip all
	hub-sub.1|Replaying|replay|--seek start
	bk-recipes.7|Docker logs|Docker|--container
	bk-recipes.7|Receive syslog|port 514,|ListenDatagram
	bk-recipes.7|Import old logs|time zone|TZ=UTC
	END
}

# release_history DIR: prints the lines about earlier releases in the pages for users.
# A minimum version is a present requirement, so it does not count.
release_history() {
	local page number='(?<![\d.])0\.\d+\.0(?!\.?\d| or later)|\b(release|version) 0\.\d'
	local age='\b(old|older|earlier|previous) releases?\b'
	for page in "$1"/*.[1578]; do
		[[ ${page##*/} =~ ^bk-(internals|wire|disk|upgrade)\. ]] && continue
		tr '\n' ' ' <"$page" | grep -oiP "$number|$age" | sed "s/^/${page##*/}: /"
	done
}

@test "the pages for users leave earlier releases to bk-upgrade(7)" {
	prints_nothing release_history "$top/man"
	cp -r "$top/man" .
	printf '%s\n' 'This differed in 0.5.0.' 'Older' 'releases fail.' >>man/bk-add.1
	[ "$(release_history man)" = $'bk-add.1: 0.5.0\nbk-add.1: Older releases' ]
}

@test "the help of each bk-ledger command names an installed page that has its options" {
	local command page
	install_manual
	bk-ledger --complete -- '' | cut -f 1 >names
	grep -x truncate names
	while read -r command; do
		page=$(man -w "$(bk-ledger "$command" --help | grep -oP 'All options: man \K[^.]+')")
		zcat "$page" >text
		grep -qx ".Cm $command" text
		grep -qF ".Xr $(basename "$page" .1.gz) 1" "$top/man/bk-ledger.1"
		# The page of import refers to that of set for the settings of the new log.
		[ "$command" != import ] || cat "$top/man/bk-ledger-retention.1" >>text
		grep -hoP '(Fl|[,|]) \K-[a-z-]+' text "$top/man/bk-ledger.1" >described
		bk-ledger "$command" --complete | grep -oP '^-\K-[a-z-]+' >options
		grep -vxFf described options | sed "s/^/$command -/" || :
	done <names >undescribed
	diff /dev/null undescribed
}

# broken_references DIR: prints the references to missing pages and sections of the manual
# in DIR. A reference may also name an item of a list, such as a message in bk-trouble(7).
broken_references() {
	perl - "$1"/*.[1-8] <<-'END'
	my %pages;
	for my $path (@ARGV) {
		open my $file, '<', $path or die "$path: $!";
		my $text = join '', <$file>;
		my ($name, $number) = $path =~ m{([^/]+)\.(\d)$};
		$text =~ s/"|\\&| [.,;:)]+$//mg;
		$pages{"$name $number"} = $text;
		$pages{"$_ $number"} //= '' for $text =~ /^\.Nm (\S+)/mg;
	}
	my $page = qr/\.Xr (?<page>(?:bk|hub-|libbk)\S* \d)/;
	my $title = qr/^\.(?:Dq|Sx) (?<title>.+)|\b(?<title>[A-Z]{4,}(?: [A-Z']+)*)/m;
	for my $name (sort keys %pages) {
		$_ = $pages{$name};
		while (/$page/g) {
			print "$name: $+{page}\n" unless exists $pages{$+{page}};
		}
		while (/(?:$title)\sin\n$page|$page\n(?:[^.\n]* )?under\s(?:$title)|^\.Sx (?<title>.+)/mg) {
			my ($section, $target) = ($+{title}, $+{page} // $name);
			print "$name: $section in $target\n"
			    unless $pages{$target} =~ /^\.(S[hs] \Q$section\E$|It .*\Q$section\E)/m;
		}
	}
	END
}

@test "every page and section that the manual refers to exists" {
	prints_nothing broken_references "$top/man"
	cp -r "$top/man" .
	rm man/bk-tour.7
	sed -i '/^\.Ss Wrong clocks/d' man/bk-ledger-retention.1
	broken_references man >broken
	grep -x 'bk 7: bk-tour 7' broken
	grep -x 'bk-ledger-status 1: Wrong clocks in bk-ledger-retention 1' broken
}
