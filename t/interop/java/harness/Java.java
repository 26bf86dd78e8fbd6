package harness;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Starts Java programs as child processes with the class path of this JVM. */
public final class Java {
    private Java() {
    }

    /**
     * JVM options for a quick start. The size limits heap and direct memory
     * each. Verifying the bytecode of Apache's classes would only delay the start.
     */
    public static List<String> small(int megabytes) {
        return List.of("-Xmx" + megabytes + "m",
            "-XX:MaxDirectMemorySize=" + megabytes + "m",
            "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
            "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote");
    }

    /** JVM options for throughput. The size limits heap and direct memory each. */
    public static List<String> fast(int megabytes) {
        return List.of("-Xms" + megabytes + "m", "-Xmx" + megabytes + "m",
            "-XX:MaxDirectMemorySize=" + megabytes + "m");
    }

    /** Runs a main class with the JVM options of small(). */
    public static Processes.Child start(String name, Path folder, int megabytes,
            String type, String... args) throws IOException {
        return start(name, folder, small(megabytes), type, args);
    }

    /** Runs a main class with the given JVM options. */
    public static Processes.Child start(String name, Path folder,
            List<String> options, String type, String... args)
            throws IOException {
        List<String> command = new ArrayList<>(List.of("java"));
        command.addAll(options);
        command.addAll(List.of(
            "--add-opens=java.base/java.io=ALL-UNNAMED",
            "-Djava.io.tmpdir=" + folder,
            "-Dlog4j.configurationFile=" + System.getProperty("settings")
                + "/log4j2.xml",
            "-cp", System.getProperty("java.class.path"), type));
        command.addAll(Arrays.asList(args));
        return Processes.start(name, folder, null,
            command.toArray(String[]::new));
    }
}
