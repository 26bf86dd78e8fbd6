package harness;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Starts and tracks the child processes of tests. Each process runs in its own
 * directory, where files capture its standard output and standard error. All
 * remaining processes are killed when the JVM exits.
 */
public final class Processes {
    private static final List<Child> ALL = new CopyOnWriteArrayList<>();
    private static final AtomicInteger FOLDERS = new AtomicInteger();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(Processes::killAll));
    }

    private Processes() {
    }

    /** Creates an empty directory NAME-NUMBER in the run's temporary directory. */
    public static Path folder(String name) {
        try {
            return Files.createDirectories(Path.of(
                System.getProperty("java.io.tmpdir"),
                name + "-" + FOLDERS.incrementAndGet()));
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    /** Starts a command in a directory. Input is a file, or null for /dev/null. */
    public static Child start(String name, Path folder, Path input,
            String... command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectInput(input == null ? new File("/dev/null") : input.toFile())
            .redirectOutput(folder.resolve(name + ".out").toFile())
            .redirectError(folder.resolve(name + ".log").toFile());
        Map<String, String> env = builder.environment();
        env.keySet().removeIf(key -> key.startsWith("BK_") || key.equals("HUB"));
        env.put("HOME", folder.toString());
        env.put("LC_ALL", "C.UTF-8");
        env.put("TMPDIR", folder.toString());
        Child child = new Child(name, folder, builder.start());
        ALL.add(child);
        return child;
    }

    /** Returns the processes that are still tracked. */
    public static List<Child> all() {
        return ALL;
    }

    public static void killAll() {
        for (Child child : ALL) {
            child.process.destroyForcibly();
        }
        for (Child child : ALL) {
            child.forget();
        }
    }

    /** Returns a TCP port that no other test uses, allocated by t/lib/shell/free-port. */
    public static int freePort() {
        ProcessBuilder allocator = new ProcessBuilder(System.getProperty("portAllocator"))
            .redirectError(ProcessBuilder.Redirect.INHERIT);
        try (BufferedReader output = allocator.start().inputReader()) {
            String port = output.readLine();
            if (port == null) {
                throw new IOException("t/lib/shell/free-port did not allocate a port");
            }
            return Integer.parseInt(port);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    /** A child process and its output files. */
    public static final class Child {
        private final String name;
        private final Path folder;
        private final Process process;

        private Child(String name, Path folder, Process process) {
            this.name = name;
            this.folder = folder;
            this.process = process;
        }

        public boolean isAlive() {
            return process.isAlive();
        }

        public long pid() {
            return process.pid();
        }

        /** Sends SIGKILL and waits for the process to exit. */
        public void kill() {
            process.destroyForcibly();
            forget();
        }

        /** Sends SIGTERM, waits for the process and returns its exit status. */
        public int stop() {
            process.destroy();
            int status = await(60);
            ALL.remove(this);
            return status;
        }

        /** Sends the named signal, such as STOP or CONT. */
        public void signal(String signal) throws IOException, InterruptedException {
            new ProcessBuilder("kill", "-" + signal, Long.toString(pid()))
                .inheritIO().start().waitFor();
        }

        /** Returns the exit status. Fails if the process does not exit in time. */
        public int await(int seconds) {
            try {
                if (!process.waitFor(seconds, TimeUnit.SECONDS)) {
                    throw new AssertionError(this + " did not exit within " + seconds
                        + " s: " + String.join("\n", lastMessages(20)));
                }
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            return process.exitValue();
        }

        /**
         * Waits for the process to exit and omits it from later failure reports.
         */
        public void forget() {
            await(60);
            ALL.remove(this);
        }

        /** Returns everything that the process wrote to standard output. */
        public byte[] output() throws IOException {
            return Files.readAllBytes(folder.resolve(name + ".out"));
        }

        /** Returns everything that the process wrote to standard error. */
        public String messages() {
            try {
                return new String(Files.readAllBytes(folder.resolve(name + ".log")),
                    StandardCharsets.ISO_8859_1);
            } catch (IOException e) {
                return e.toString();
            }
        }

        public List<String> lastMessages(int n) {
            List<String> lines = new ArrayList<>(
                Arrays.asList(messages().split("\n")));
            return lines.subList(Math.max(0, lines.size() - n), lines.size());
        }

        @Override
        public String toString() {
            return name + " (" + folder.getFileName() + ", process " + pid()
                + (isAlive() ? ")" : ", ended)");
        }
    }
}
