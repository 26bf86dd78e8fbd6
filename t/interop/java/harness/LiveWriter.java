package harness;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A bk-add process that reads from a pipe that stays open. It stores each line
 * as it arrives and runs until it is stopped or killed. It prints "ENTRY TEXT"
 * for each acknowledged line.
 */
public final class LiveWriter implements AutoCloseable {
    private final Processes.Child process;
    private final OutputStream pipe;

    public LiveWriter(Cluster cluster, String target, String... options)
            throws IOException {
        Path folder = Processes.folder("live-writer");
        Path fifo = folder.resolve("fifo");
        List<String> command = new ArrayList<>(List.of("sh", "-c",
            "mkfifo fifo && exec \"$@\" <>fifo", "sh", "env",
            "BK_CLUSTER=" + cluster.uri(), Programs.path("bk-add"),
            "-o", "%e %s\n"));
        command.addAll(Arrays.asList(options));
        command.add(target);
        process = Processes.start("bk-add", folder, null,
            command.toArray(String[]::new));
        Wait.until(60, "the FIFO exists", () -> fifo.toFile().exists());
        pipe = new FileOutputStream(fifo.toFile());
    }

    /** Writes lines to the pipe without waiting for acknowledgements. */
    public void send(String... lines) throws IOException {
        pipe.write((String.join("\n", lines) + "\n")
            .getBytes(StandardCharsets.UTF_8));
    }

    /** The lines acknowledged so far. */
    public List<String> acknowledged() throws IOException {
        String text = new String(process.output(), StandardCharsets.UTF_8);
        String whole = text.substring(0, text.lastIndexOf('\n') + 1);
        return whole.isEmpty() ? List.of() : Arrays.asList(whole.split("\n"));
    }

    /** Waits until at least n lines are acknowledged. */
    public void awaitAcknowledged(int n) {
        Wait.until(60, n + " lines are acknowledged by " + process, () -> {
            if (!process.isAlive() && acknowledged().size() < n) {
                throw new AssertionError(process.messages());
            }
            return acknowledged().size() >= n;
        });
    }

    public Processes.Child process() {
        return process;
    }

    @Override
    public void close() throws IOException {
        pipe.close();
        if (process.isAlive()) {
            process.kill();
        }
    }
}
