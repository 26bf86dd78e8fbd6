# python.bash: compares the Python package with confluent-kafka and nats.py. Loaded by
# run.
# shellcheck shell=bash disable=SC2034,SC2154

confluent_kafka_version=2.17.0
nats_py_version=2.17.0

install_python_peer() {
	PIP_ROOT_USER_ACTION=ignore python3 -m pip -q install --only-binary :all: \
	    --target "$dir/site" "$1" >&2 || die "pip cannot download $1"
}

# python_row TASK NAME [RATIO]: runs both clients on the log or topic NAME.
python_row() {
	local client=(python3 -B t/bench/python_client.py "$1" "$dir/lines" "$2")
	local -x PYTHONPATH=lib/api/python:$dir/site LD_LIBRARY_PATH=$bin/../lib
	compare "CPU us to $1 a line in Python" confluent-kafka "$("${client[@]}")" \
	    "$("${client[@]}" "$broker")" "<= ${3:-1}"
}

measure_python() {
	local broker name
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	install_python_peer "confluent-kafka==$confluent_kafka_version"
	million_lines "$dir/lines"
	start_brokers
	await_brokers
	start_bookie b1
	start_hub h1 --cluster "$BK_CLUSTER" -E 1 -W 1 -A 1
	while next_round 5; do
		for name in receive ack; do
			"$bin/hub-sub" -s $name -c 0 "topic$round" || die "cannot subscribe"
		done
		python_row append "log$round"
		python_row read "log$round"
		python_row publish "topic$round"
		python_row receive "topic$round"
		python_row ack "topic$round"
		"$bin/hub-sub" -s tag -c 0 "tagged$round" || die "cannot subscribe"
		python_row tag "tagged$round" 1.5
	done
	reset_servers
}

# python_job_rate CLIENT JOBS WINDOW: fills a new topic, and runs the client on it.
python_job_rate() {
	local topic=jobs-$1-$3-$round
	local worker=(python3 -B t/bench/python_worker.py "$1" "$topic" "$2" "$3")
	local -x PYTHONPATH=lib/api/python:$dir/site LD_LIBRARY_PATH=$bin/../lib
	if [[ $1 == push || $1 == pull ]]; then
		jetstream create "$topic" >&2 && jetstream publish "$topic" <"$dir/jobs" >&2 &&
		    "${worker[@]}"
	else
		hub-sub -s "$1" -c 0 "$topic" && hub-pub "$topic" "$dir/jobs" >&2 &&
		    "${worker[@]}" && [ "$(hub-sub -s "$1" --lag "$topic")" = 0 ]
	fi
}

# python_job_rows JOBS WINDOW TARGET
python_job_rows() {
	local client clients=(push blocking pull aio)
	local -A job_rate
	((round % 2)) || clients=(aio pull blocking push)
	access_log "$1" >"$dir/jobs"
	for client in "${clients[@]}"; do
		job_rate[$client]=$(python_job_rate "$client" "$1" "$2") ||
		    die "the $client worker has not finished its jobs"
	done
	for client in blocking aio; do
		compare "jobs/s in Python, $client, window $2" nats.py "${job_rate[$client]}" \
		    "$(printf '%s\n' "${job_rate[push]}" "${job_rate[pull]}" | maximum)" "$3"
	done
}

measure_python_jobs() {
	local -x PATH=$jetstream/bin:$bin:$PATH BK_CLUSTER=local:$dir/store NATS_URL
	build_jetstream || die "cannot build NATS, which needs Go 1.26 or later"
	reset_servers
	install_python_peer "nats-py==$nats_py_version"
	start_bookie b1
	start_hub h1
	start_jetstream
	while next_round 5; do
		python_job_rows 3000 1 ">= 1"
		python_job_rows 50000 256 ">= 2"
	done
	reset_servers
}
