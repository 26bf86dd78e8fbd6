package harness;

import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.Test;
import org.junit.runner.Description;
import org.junit.runner.JUnitCore;
import org.junit.runner.Request;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;

/**
 * Runs the JUnit tests of a package and reports the results in TAP. A test's
 * name is derived from its method name: readerSeesAllEntries becomes "reader
 * sees all entries". A failure is followed by its stack trace and the last log
 * lines of every tracked child process.
 *
 * <p>Arguments: the class directory, the package, and optionally the tests to
 * run, each as CLASS or CLASS#METHOD.
 */
public final class Tap extends RunListener {
    private final PrintStream out = System.out;
    private int count;
    private boolean failed;
    private boolean anyFailed;
    private long began;

    private Tap() {
    }

    public static void main(String[] args) throws Exception {
        Tap tap = new Tap();
        // Keep the output of libraries out of the TAP stream.
        System.setOut(System.err);
        List<Request> requests = args.length > 2
            ? named(args) : all(Path.of(args[0]), args[1]);
        JUnitCore core = new JUnitCore();
        core.addListener(tap);
        for (Request request : requests) {
            core.run(request);
        }
        Processes.killAll();
        tap.out.println("1.." + tap.count);
        tap.out.flush();
        // Halt, because a client that a failed test left open would keep the JVM
        // running.
        Runtime.getRuntime().halt(tap.anyFailed || tap.count == 0 ? 1 : 0);
    }

    private static List<Request> named(String[] args) throws Exception {
        List<Request> requests = new ArrayList<>();
        for (int i = 2; i < args.length; i++) {
            String[] name = args[i].split("#");
            Class<?> type = Class.forName(args[1] + "." + name[0]);
            requests.add(name.length == 1 ? Request.aClass(type)
                : Request.aClass(type).filterWith(new MethodFilter(name[1])));
        }
        return requests;
    }

    private static List<Request> all(Path classes, String group)
            throws IOException, ClassNotFoundException {
        List<String> names;
        try (Stream<Path> files = Files.list(classes.resolve(group))) {
            names = files.map(file -> file.getFileName().toString())
                .filter(name -> name.endsWith(".class") && !name.contains("$"))
                .map(name -> name.replace(".class", "")).sorted().toList();
        }
        List<Request> requests = new ArrayList<>();
        for (String name : names) {
            Class<?> type = Class.forName(group + "." + name);
            if (hasTests(type)) {
                requests.add(Request.aClass(type));
            }
        }
        return requests;
    }

    private static boolean hasTests(Class<?> type) {
        for (Method method : type.getMethods()) {
            if (method.isAnnotationPresent(Test.class)) {
                return !java.lang.reflect.Modifier.isAbstract(
                    type.getModifiers());
            }
        }
        return false;
    }

    @Override
    public void testStarted(Description test) {
        failed = false;
        began = System.nanoTime();
    }

    @Override
    public void testFailure(Failure failure) {
        // Report here, because JUnit does not call testFinished() when the setup of
        // a class fails.
        failed = true;
        anyFailed = true;
        out.println("not ok " + ++count + " - " + testName(failure.getDescription()));
        explain(failure.getException());
    }

    @Override
    public void testAssumptionFailure(Failure failure) {
        testFailure(failure);
    }

    @Override
    public void testIgnored(Description test) {
        failed = true;
        anyFailed = true;
        out.println("not ok " + ++count + " - " + testName(test) + " (ignored)");
    }

    @Override
    public void testFinished(Description test) {
        if (!failed) {
            out.printf("ok %d - %s (%.1f s)%n", ++count, testName(test),
                (System.nanoTime() - began) / 1e9);
        }
        out.flush();
    }

    private static String testName(Description test) {
        String method = test.getMethodName();
        String type = test.getTestClass() == null
            ? test.getDisplayName() : test.getTestClass().getSimpleName();
        if (method == null) {
            return type;
        }
        // JUnit appends the parameter value in brackets.
        String[] parts = method.split("(?=\\[)", 2);
        String words = parts[0].replaceAll("(?<=[a-z0-9])(?=[A-Z])"
            + "|(?<=[A-Z])(?=[A-Z])|(?<=[a-z])(?=[0-9]+[A-Z])", " ").toLowerCase();
        return type + ": " + words + (parts.length > 1 ? " " + parts[1] : "");
    }

    private void explain(Throwable reason) {
        StringWriter text = new StringWriter();
        reason.printStackTrace(new PrintWriter(text));
        text.toString().lines()
            .filter(line -> !line.matches("\tat .*(org\\.junit|jdk\\.internal)\\..*"))
            .limit(40).forEach(line -> out.println("#   " + line));
        for (Processes.Child child : Processes.all()) {
            out.println("# --- " + child);
            child.lastMessages(15).forEach(line -> out.println("#   " + line));
        }
        out.flush();
    }

    /** Selects the test method with the given name, for all parameter values. */
    private static final class MethodFilter
            extends org.junit.runner.manipulation.Filter {
        private final String name;

        MethodFilter(String name) {
            this.name = name;
        }

        @Override
        public boolean shouldRun(Description test) {
            return test.isSuite()
                ? test.getChildren().stream().anyMatch(this::shouldRun)
                : test.getMethodName().replaceAll("\\[.*", "").equals(name);
        }

        @Override
        public String describe() {
            return name;
        }
    }
}
