package hedwig;

import harness.Server;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;

/**
 * A TCP load balancer that gives several hubs the single address that Hedwig
 * clients expect. It assigns connections in round-robin order.
 */
final class LoadBalancer {
    private final ServerSocket listener;
    private final List<Server> hubs;
    private int next;

    LoadBalancer(List<Server> hubs) throws IOException {
        this.hubs = hubs;
        listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        start(this::serve);
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void start(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException e) {
                // One side disconnected; copy() has closed the other side.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private void serve() throws IOException {
        for (;;) {
            Socket client = listener.accept();
            Socket hub = dial();
            if (hub == null) {
                client.close();
                continue;
            }
            start(() -> copy(client, hub));
            start(() -> copy(hub, client));
        }
    }

    /** Connects to the next reachable hub. Returns null if there is none. */
    private Socket dial() {
        for (int tries = hubs.size(); tries > 0; tries--) {
            next = (next + 1) % hubs.size();
            try {
                return new Socket("127.0.0.1", hubs.get(next).port());
            } catch (IOException e) {
                // This hub is down; try the next.
            }
        }
        return null;
    }

    private static void copy(Socket from, Socket to) throws IOException {
        try (from; to) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            in.transferTo(out);
        }
    }
}
