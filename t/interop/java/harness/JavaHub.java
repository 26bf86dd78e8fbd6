package harness;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;

/** A process of the Apache Hedwig 4.3.2 hub, which uses the cluster's bookies. */
public final class JavaHub extends Server {
    private final int tls = Processes.freePort();

    private final String settings;

    /** Settings are lines KEY=VALUE. */
    public JavaHub(Cluster cluster, String... settings) {
        super(cluster, "java-hub");
        this.settings = String.join("\n", settings);
    }

    @Override
    protected Processes.Child launch() throws IOException {
        Path hub = folder.resolve("hub.conf");
        Files.writeString(hub, "zk_host=" + cluster.zookeeper() + "\n"
            + "zk_prefix=" + cluster.root() + "/hedwig\n"
            + "zkLedgersRootPath=" + cluster.root() + "\n"
            + "server_port=" + port + "\n"
            + "ssl_server_port=" + tls + "\n"
            + "ssl_enabled=false\n"
            + "consume_interval=1\n" + settings + "\n");
        Path client = Files.writeString(folder.resolve("client.conf"),
            "default_server_host=" + id() + "\n");
        return Java.start("java-hub", folder, 128,
            "org.apache.hedwig.server.netty.PubSubServer", hub.toString(),
            client.toString());
    }

    @Override
    protected boolean isReady() throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return socket.isConnected();
        }
    }
}
