#!/bin/bash
# watch-zookeeper.sh: ends a ZooKeeper server whose write has failed.
#
# Such a server would rejoin the quorum and append after a partial record, and a restart
# reads nothing past that record. A new process begins a new transaction log. ZooKeeper has
# no setting that makes it exit, so its log messages are the only evidence.
#
# Some messages quote a client's text, which may contain line breaks. The logger therefore
# begins each message with a random number in place of the date. With a logger that is
# configured otherwise, every line counts as a message.

log_mark=$(od -An -N 8 -t u8 /dev/urandom | tr -d ' ')

# NIOServerCnxn would warn about each client that disconnects. The watcher needs the errors
# of ZooKeeperCriticalThread, even if JAVA_OPTIONS changes the default level.
error_loggers=(org.apache.zookeeper.server.{NIOServerCnxn,ZooKeeperCriticalThread})

# configure_loggers DIRECTORY: sets $logger_options, with which Java logs only warnings and
# errors, in the watcher's format. Debian's ZooKeeper uses slf4j-simple. Apache's releases
# use Logback, which needs a file.
configure_loggers() {
	local name simple=-Dorg.slf4j.simpleLogger
	logger_options=("-Dlogback.configurationFile=$1/logback.xml"
	    "$simple".{showDateTime=true,dateTimeFormat="$log_mark",defaultLogLevel=warn})
	for name in "${error_loggers[@]}"; do
		logger_options+=("$simple.log.$name=error")
	done
	cat >"$1/logback.xml" <<-END
		<configuration>
		  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
		    <encoder><pattern>$log_mark [%thread] %level %logger - %msg%n</pattern></encoder>
		  </appender>
		$(printf '  <logger name="%s" level="error"/>\n' "${error_loggers[@]}")
		  <root level="warn"><appender-ref ref="console"/></root>
		</configuration>
	END
}

# Only a failed snapshot or a failed write of the transaction log causes these messages.
fatal_message='(Severe unrecoverable error, exiting|Got IO exception during shutdown)'
write_frame='at org\.apache\.zookeeper\.server\.persistence\.FileTxnLog\.(append|commit|rollLog)\('

# ZooKeeper logs this error whenever the gate, as superuser, creates an ephemeral node.
harmless_message='Missing AuthenticationProvider for super'

# Two threads write the transaction log, the second only since ZooKeeper 3.9. Each logs the
# same message after a failed write and after the loss of its leader, so only the stack
# trace can decide. Messages of other threads can come before that trace, which is therefore
# awaited until the thread's own frame appears.
declare -A awaited_traces=()

# end_trace LINE: stops awaiting the trace of a thread if LINE is that thread's own frame.
end_trace() {
	case $1 in
	*'SyncRequestProcessor.run('*) unset 'awaited_traces[sync]' ;;
	*'Follower.followLeader('*) unset 'awaited_traces[follower]' ;;
	esac
}

# begin_message TEXT: sets $message, and awaits its trace if a failed write may be the cause.
begin_message() {
	message=$1
	case $1 in
	'Severe unrecoverable error, from thread : SyncThread'*) awaited_traces[sync]=1 ;;
	'Exception when following the leader') awaited_traces[follower]=1 ;;
	esac
}

# reports_failed_write LINE: $message is the latest message that began with the mark.
reports_failed_write() {
	if [ -z "$message" ]; then
		[[ $1 =~ $fatal_message|$write_frame ]]
	else
		[[ $message =~ ^$fatal_message ]] ||
		    [[ ${#awaited_traces[@]} -gt 0 && $1 =~ $write_frame ]]
	fi
}

# watch_output PID: copies the server's output to standard error, and kills the server if
# it reports a failed write.
watch_output() {
	local line cause message=
	set +e
	trap '' HUP INT PIPE TERM
	while IFS= read -r line; do
		if [[ $line = "$log_mark "* ]]; then
			line=${line#* }
			begin_message "${line#* - }"
		fi
		end_trace "$line"
		if reports_failed_write "$line"; then
			IFS= read -r -t 0.1 cause
			kill -KILL "$1"
			printf '%s\n' "$line" "$cause" >&2
			cat >&2
			say 'ZooKeeper was ended, because it cannot write safely after this error'
			return
		fi
		[[ $line = *" - $harmless_message" ]] || printf '%s\n' "$line" >&2
	done
	printf %s "$line" >&2
}
