package peer;

import harness.Cluster;
import harness.Processes;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.apache.bookkeeper.bookie.BookieShell;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.util.EntryFormatter;
import org.apache.bookkeeper.util.LedgerIdFormatter;
import org.apache.commons.configuration2.CompositeConfiguration;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.Configuration;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.config.Property;

/**
 * Runs Apache's bookie shell in this JVM. The shell writes most results to its
 * log and the rest to standard output, so both are captured.
 */
public final class Shell {
    private static final String[] LOGGERS = {
        "org.apache.bookkeeper.bookie.BookieShell",
        "org.apache.bookkeeper.tools.cli"};

    private final Cluster cluster;

    public Shell(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Runs a shell command and returns its output. Fails if the command fails. */
    public synchronized String run(String... command) throws Exception {
        ServerConfiguration settings = new ServerConfiguration();
        settings.setMetadataServiceUri(cluster.javaUri());
        Path folder = Processes.folder("shell");
        settings.setJournalDirName(folder.toString());
        settings.setLedgerDirNames(new String[] {folder.toString()});
        CompositeConfiguration all = new CompositeConfiguration();
        all.addConfiguration(settings);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = System.out;
        PrintStream collected = new PrintStream(output, true, StandardCharsets.UTF_8);
        Collector collector = new Collector(collected);
        listen(collector, true);
        System.setOut(collected);
        int status;
        try {
            BookieShell shell = new BookieShell(
                LedgerIdFormatter.LONG_LEDGERID_FORMATTER,
                EntryFormatter.STRING_FORMATTER);
            shell.setConf(all);
            status = shell.run(command);
        } finally {
            System.setOut(out);
            listen(collector, false);
        }
        String text = output.toString(StandardCharsets.UTF_8);
        if (status != 0) {
            throw new AssertionError(String.join(" ", command) + ": status "
                + status + "\n" + text);
        }
        return text;
    }

    private static void listen(Collector collector, boolean on) {
        LoggerContext context = (LoggerContext) LogManager.getContext(false);
        Configuration configuration = context.getConfiguration();
        for (String name : LOGGERS) {
            configuration.removeLogger(name);
            if (on) {
                LoggerConfig logger = new LoggerConfig(name, Level.INFO, false);
                logger.addAppender(collector, Level.INFO, null);
                configuration.addLogger(name, logger);
            }
        }
        context.updateLoggers();
    }

    /** A log appender that prints each message as a line, with " NAME: VALUE" attributes. */
    private static final class Collector extends AbstractAppender {
        private final PrintStream out;

        Collector(PrintStream out) {
            super("collector", null, null, true, Property.EMPTY_ARRAY);
            this.out = out;
            start();
        }

        @Override
        public void append(LogEvent event) {
            out.print(event.getMessage().getFormattedMessage());
            event.getContextData().forEach((name, value) -> out.print(" " + name + ": " + value));
            out.println();
        }
    }
}
