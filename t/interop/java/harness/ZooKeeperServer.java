package harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** The ZooKeeper server (the latest release) that all tests of a run share. */
public final class ZooKeeperServer {
    private static int port;

    private ZooKeeperServer() {
    }

    /** Returns the server's HOST:PORT, and starts the server on first use. */
    public static synchronized String address() throws IOException {
        if (port == 0) {
            start();
        }
        return "127.0.0.1:" + port;
    }

    private static void start() throws IOException {
        Path folder = Processes.folder("zookeeper");
        int wanted = Processes.freePort();
        Path file = folder.resolve("zoo.cfg");
        Files.writeString(file, "tickTime=1000\n"
            + "dataDir=" + folder.resolve("data") + "\n"
            + "clientPort=" + wanted + "\n"
            + "clientPortAddress=127.0.0.1\n"
            + "admin.enableServer=false\n"
            + "4lw.commands.whitelist=*\n"
            + "maxClientCnxns=0\n"
            + "maxSessionTimeout=60000\n");
        Processes.Child server = Processes.start("zookeeper", folder, null,
            "java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
            "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
            "-Dzookeeper.forceSync=no", "-Dzookeeper.nio.numWorkerThreads=0",
            "-Dlogback.configurationFile=" + System.getProperty("settings") + "/logback.xml",
            "-cp", System.getProperty("zookeeperJars") + "/*",
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            file.toString());
        Wait.until(180, "ZooKeeper answers", () -> {
            if (!server.isAlive()) {
                throw new AssertionError("ZooKeeper did not start: "
                    + new String(server.output(), StandardCharsets.UTF_8)
                    + server.messages());
            }
            return isServing(wanted);
        });
        port = wanted;
    }

    /**
     * A starting server responds to "ruok" before it accepts sessions, so this method
     * sends "srvr". It reads only a prefix, because that server may leave the
     * connection open.
     */
    private static boolean isServing(int port) throws IOException {
        byte[] expected = "Zookeeper version:".getBytes(StandardCharsets.US_ASCII);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(5000);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return Arrays.equals(expected,
                socket.getInputStream().readNBytes(expected.length));
        }
    }
}
