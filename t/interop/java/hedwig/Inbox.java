package hedwig;

import com.google.protobuf.ByteString;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import org.apache.hedwig.client.api.MessageHandler;
import org.apache.hedwig.protocol.PubSubProtocol.Message;
import org.apache.hedwig.util.Callback;

/** Collects the messages of a subscription in order of arrival. */
final class Inbox implements MessageHandler {
    private final List<Message> messages = new ArrayList<>();
    private final List<Runnable> unacknowledged = new ArrayList<>();
    private boolean isBusy;
    private long lastArrival = System.nanoTime();

    @Override
    public synchronized void deliver(ByteString topic, ByteString subscriber,
            Message message, Callback<Void> done, Object context) {
        messages.add(message);
        lastArrival = System.nanoTime();
        unacknowledged.add(() -> done.operationFinished(context, null));
        if (!isBusy) {
            finish();
        }
    }

    /** Stops acknowledging messages until finish() is called. */
    synchronized Inbox stall() {
        isBusy = true;
        return this;
    }

    /** Acknowledges all pending messages and resumes acknowledging new ones. */
    synchronized void finish() {
        isBusy = false;
        List<Runnable> now = List.copyOf(unacknowledged);
        unacknowledged.clear();
        now.forEach(Runnable::run);
    }

    synchronized List<Message> messages() {
        return List.copyOf(messages);
    }

    List<String> bodies() {
        return messages().stream().map(m -> m.getBody().toStringUtf8()).toList();
    }

    List<Long> ids() {
        return messages().stream().map(m -> m.getMsgId().getLocalComponent())
            .toList();
    }

    /** The System.nanoTime() of the last delivery, or of the inbox's creation. */
    synchronized long lastArrival() {
        return lastArrival;
    }

    /** Waits for at least count messages and returns all bodies received. */
    List<String> await(int count) {
        Wait.until(60, count + " messages", () -> messages().size() >= count);
        return bodies();
    }

    boolean has(String body) {
        return bodies().contains(body);
    }
}
