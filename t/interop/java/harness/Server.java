package harness;

import java.io.IOException;
import java.nio.file.Path;

/** A bookie or hub process. It keeps its port and directory across restarts. */
public abstract class Server {
    protected final Cluster cluster;
    protected final Path folder;
    protected final int port = Processes.freePort();
    private Processes.Child process;

    protected Server(Cluster cluster, String kind) {
        this.cluster = cluster;
        this.folder = Processes.folder(kind);
    }

    /** Starts the process without waiting for it to become ready. */
    protected abstract Processes.Child launch() throws IOException;

    /** Returns whether the server accepts requests. */
    protected abstract boolean isReady() throws Exception;

    /** Starts the server without waiting for it to become ready. */
    public void begin() throws IOException {
        process = launch();
    }

    /** Waits until the server accepts requests. */
    public void await() {
        Wait.until(180, this + " is ready", () -> {
            if (!process.isAlive()) {
                throw new AssertionError(this + " did not start: "
                    + process.messages());
            }
            return isReady();
        });
    }

    /** Starts the server and waits until it accepts requests. */
    public void start() throws IOException {
        begin();
        await();
    }

    /** Sends SIGKILL. The server stays registered until its session expires. */
    public void kill() {
        process.kill();
    }

    /** Sends SIGTERM, waits for the server and returns its exit status. */
    public int stop() {
        return process.stop();
    }

    public Processes.Child process() {
        return process;
    }

    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    public Path folder() {
        return folder;
    }

    public int port() {
        return port;
    }

    /** Returns HOST:PORT, which is also the ID under which a bookie registers. */
    public String id() {
        return "127.0.0.1:" + port;
    }

    @Override
    public String toString() {
        return getClass().getSimpleName() + " " + id();
    }
}
