#!/bin/bash
# class-path.sh: checks that the installed ZooKeeper can use TLS between its servers.
#
# With a missing or outdated jar, a server starts, but never joins a quorum, and does not log
# the cause. The check therefore runs a temporary server, and connects to it.
# shellcheck disable=SC2154 # variables of machines.sh

# Prints the class path of bk-zookeeper. Java takes the last one that it is given.
class_path() {
	{ grep -sv '^[[:blank:]]*[#;]' /etc/bk/zookeeper.env || :; } | tr -d "\"'\r\\\\" |
	    tr -s '=[:blank:]' '\n' | awk -v path="$jars" '
		is_next { path = $0 }
		{ is_next = /^(-cp|-classpath|--class-path)$/ }
		END { print path }'
}

list_missing_jars() {
	local jar class
	while read -r jar class; do
		[[ $(java -cp "$(class_path)" --dry-run "$class" 2>&1) != \
		    *"ClassNotFoundException: $class"* ]] || echo "$jar.jar"
	done <<-END
		zookeeper org.apache.zookeeper.server.quorum.QuorumPeerMain
		zookeeper-jute org.apache.jute.Record
		commons-io org.apache.commons.io.IOUtils
		metrics-core com.codahale.metrics.Reservoir
		slf4j-api org.slf4j.Logger
		snappy-java org.xerial.snappy.SnappyInputStream
		netty-buffer io.netty.buffer.ByteBuf
		netty-codec io.netty.handler.codec.ByteToMessageDecoder
		netty-common io.netty.util.ReferenceCounted
		netty-handler io.netty.handler.ssl.SslHandler
		netty-transport io.netty.channel.ChannelHandler
	END
}

free_port() {
	perl -MIO::Socket::INET -e 'print IO::Socket::INET->new(Listen => 1)->sockport'
}

# completes_handshake PEM: a temporary server accepts TLS on its election port. If it does
# not, its first error is printed.
completes_handshake() (
	dir=$(mktemp -d)
	port=$(free_port)
	trap 'rm -rf "$dir"' EXIT
	cp "$1" "$dir/quorum.pem"
	echo 1 >"$dir/myid"
	printf '%s\n' "dataDir=$dir" initLimit=5 syncLimit=5 admin.enableServer=false \
	    standaloneEnabled=false "server.1=127.0.0.1:0:$port" sslQuorum=true \
	    "$(certificate_settings "$dir/quorum.pem")" >"$dir/zoo.cfg"
	chown -R bk "$dir"
	setpriv --reuid bk --regid bk --clear-groups --pdeathsig KILL java -Xmx64m \
	    -XX:TieredStopAtLevel=1 -Dzookeeper.fips-mode=false \
	    -cp "$(class_path):/usr/share/java/slf4j-simple.jar" \
	    org.apache.zookeeper.server.quorum.QuorumPeerMain "$dir/zoo.cfg" &>"$dir/log" &
	trap 'kill -KILL $! 2>/dev/null && wait $! 2>/dev/null; rm -rf "$dir"' EXIT
	end=$((SECONDS + 120))
	while kill -0 $! 2>/dev/null && ! is_listening "$port" &&
	    ! grep -q 'leaving the listener' "$dir/log" && ((SECONDS < end)); do
		sleep 0.2
	done
	timeout 60 openssl s_client -connect "127.0.0.1:$port" -cert "$1" </dev/null &>/dev/null ||
	    { grep -m 1 -E 'Error|ERROR' "$dir/log"; exit 1; }
)

# require_class_path PEM
require_class_path() {
	local error missing
	require_openssl
	! error=$(completes_handshake "$1") || return 0
	missing=$(list_missing_jars | xargs)
	[ -z "$missing" ] ||
	    die 69 "ZooKeeper's class path lacks $missing; install the package zookeeper, or" \
		'correct -cp in /etc/bk/zookeeper.env'
	die 69 "ZooKeeper cannot use TLS with the class path $(class_path); it needs the netty" \
	    "jars of its own release, which are in that release's folder lib${error:+$'\n'$error}"
}
