# bk-ship@ ships a growing file exactly once across three power cuts. Each cut removes
# the unsynced end of the file, including lines that the log already has.
# shellcheck shell=bash
if [ ! -e cuts ]; then
	begin
	touch cuts seen /var/log/app.log
	printf '%s\n' LOG=app >/etc/bk/add-app.env
	systemctl enable --now bk-cluster bk-ship@app
	sync
fi
within 300 runs bk-bookied hub-relay bk-ship@app
run=$(($(wc -l <cuts) + 1))

# has_shipped N: reads the log into "stored", which has line N of this run.
has_shipped() {
	bk-read app >stored 2>/dev/null && grep -q "run $run line $1\.$" stored
}

# The log has each line of the file once and in order. After a cut, ext4 may have padded
# the last block of the file with NUL bytes, which the application never wrote.
has_shipped_file() {
	tr -d '\0' </var/log/app.log >written
	bk-read app >stored && grep -Fxf written stored | cmp -s - written
}

write_log $run &
within 300 has_shipped 100
# After the second cut, the file has some lines of that run. After the others, it
# normally has none.
((run != 2)) || sync /var/log/app.log
within 300 has_shipped $(($(grep -ac "run $run " /var/log/app.log) + 200))

# The lines that a reader saw before the cut were acknowledged.
cmp -n "$(wc -c <seen)" seen stored
if ((run <= 3)); then
	echo cut >>cuts
	cp stored seen
	sync cuts seen
	sleep "1.$((run * 3))"
	echo @cut
	sleep infinity
fi
touch stop
wait
within 300 has_shipped_file
# No run has a gap or a repetition. The first line of a run may follow a fragment.
sed -E 's/^.*(run [1-4] line [0-9]+)\.$/\1/' stored |
    awk '$2 < run || $4 != ++count[run = $2] { print "unexpected: " $0; exit 1 }'
bk-ledger check
