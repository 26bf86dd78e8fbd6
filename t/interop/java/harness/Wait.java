package harness;

import java.util.concurrent.Callable;

/** Polls for a condition, so that tests need no fixed delays. */
public final class Wait {
    private Wait() {
    }

    /**
     * Returns once the condition holds, and fails after the timeout. An
     * exception from the condition counts as false.
     */
    public static void until(int seconds, String what, Callable<Boolean> holds) {
        long end = System.nanoTime() + seconds * 1_000_000_000L;
        Exception last = null;
        do {
            try {
                if (holds.call()) {
                    return;
                }
                last = null;
                Thread.sleep(20);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            } catch (Exception e) {
                last = e;
                pause();
            }
        } while (System.nanoTime() < end);
        throw new AssertionError("timed out after " + seconds + " s waiting for: "
            + what, last);
    }

    private static void pause() {
        try {
            Thread.sleep(20);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
