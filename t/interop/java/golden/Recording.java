package golden;

import harness.Bookie;
import harness.Cluster;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.proto.PerChannelBookieClient;
import org.apache.bookkeeper.proto.Response;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Records the frames that a client and a bookie exchange while Script runs. */
final class Recording {
    /** The first byte of every v3 message: the protobuf tag of its header. */
    private static final String V3 = "0a";

    private Recording() {
    }

    /**
     * Runs the script in protocol v2 or v3 and returns the recording. The client
     * uses the cluster "clients", in which a proxy for the bookie is registered
     * as the only bookie. The bookie itself belongs to another cluster.
     */
    static List<String> make(Bookie bookie, Cluster clients,
            String protocol) throws Exception {
        countRequestsFromOne();
        ZooKeeper zookeeper = Cluster.session();
        try (RecordingProxy proxy = new RecordingProxy(bookie.port())) {
            String node = clients.root() + "/available/" + proxy.id();
            zookeeper.create(node, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT);
            try (Script script = new Script(clients, protocol, proxy)) {
                script.run();
            } finally {
                zookeeper.delete(node, -1);
            }
            return proxy.take();
        }
    }

    /** Resets the transaction ID counter that all clients in a JVM share. */
    private static void countRequestsFromOne() throws Exception {
        Field counter = PerChannelBookieClient.class
            .getDeclaredField("txnIdGenerator");
        counter.setAccessible(true);
        ((AtomicLong) counter.get(null)).set(0);
    }

    /**
     * Groups a recording by case (title and result) and removes what differs
     * between any two runs: timestamps, disk space and the order of frames
     * within a case.
     */
    static Map<String, List<String>> comparable(List<String> lines) {
        Map<String, List<String>> cases = new LinkedHashMap<>();
        List<String> open = new ArrayList<>();
        for (String line : lines) {
            if (line.startsWith("# ")) {
                open = new ArrayList<>();
                cases.put(line, open);
            } else if (!line.isEmpty()) {
                open.add(inOrder(line));
            }
        }
        cases.values().forEach(Collections::sort);
        return cases;
    }

    /**
     * Re-encodes a v3 response with its fields in Apache's order. Protobuf
     * allows any order, and our bookie sends the entry's bytes last.
     */
    private static String inOrder(String line) {
        if (!line.startsWith(V3, line.indexOf("< ") + 10) || !line.contains("< ")) {
            return line;
        }
        int start = line.indexOf("< ") + 10;
        byte[] frame = HexFormat.of().parseHex(line.substring(start));
        Response response = new Response();
        response.parseFrom(frame);
        if (encode(response).length != frame.length) {
            throw new AssertionError("the parser has dropped a field of " + line);
        }
        if (response.hasReadResponse()) {
            response.getReadResponse().clearLacUpdateTimestamp();
        }
        if (response.hasGetBookieInfoResponse()) {
            response.getGetBookieInfoResponse().clearFreeDiskSpace()
                .clearTotalDiskCapacity();
        }
        return line.substring(0, start - 8) + HexFormat.of().formatHex(encode(response));
    }

    /** Encodes a copy, because a parsed message may have cached its size. */
    private static byte[] encode(Response response) {
        return new Response().copyFrom(response).toByteArray();
    }
}
