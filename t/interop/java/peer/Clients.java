package peer;

import harness.Cluster;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;

/** Creates and closes Java BookKeeper clients. */
public final class Clients {
    // Clients share one event loop group, because a client with its own group takes
    // 2 s to close.
    private static final EventLoopGroup LOOPS = new NioEventLoopGroup(2);

    private Clients() {
    }

    /** Returns the client settings for protocol "v2" or "v3". */
    public static ClientConfiguration settings(Cluster cluster, String protocol)
            throws IOException {
        ClientConfiguration settings = new ClientConfiguration();
        settings.setMetadataServiceUri(cluster.javaUri());
        settings.setUseV2WireProtocol(protocol.equals("v2"));
        // The defaults of 5 and 10 s can expire on a busy machine.
        settings.setAddEntryTimeout(60).setReadEntryTimeout(60).setZkTimeout(60000);
        return settings;
    }

    public static BookKeeper connect(Cluster cluster, String protocol)
            throws Exception {
        return connect(cluster, protocol, settings -> { });
    }

    /** Connects a client after applying change to its settings. */
    public static BookKeeper connect(Cluster cluster, String protocol,
            Consumer<ClientConfiguration> change) throws Exception {
        ClientConfiguration settings = settings(cluster, protocol);
        change.accept(settings);
        return BookKeeper.forConfig(settings).eventLoopGroup(LOOPS).build();
    }

    /** Closes a client in the background, because closing can take seconds. */
    public static void closeLater(BookKeeper client) {
        Thread closing = new Thread(() -> {
            try {
                client.close();
            } catch (Exception e) {
                // The test is over, so the error does not affect its result.
            }
        });
        closing.setDaemon(true);
        closing.start();
    }
}
