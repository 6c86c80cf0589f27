package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.Delivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Receives and handles messages, then acknowledges them or requests their redelivery. */
final class ConsumerLoop {
  /**
   * Long-poll duration. Shutdown waits for a pending poll, because aborting it would delay the
   * messages that it received.
   */
  private static final Duration POLL_DURATION = Duration.ofSeconds(1);

  /** Time after which unacknowledged messages, such as a crashed instance's, are redelivered. */
  private static final int ACK_TIMEOUT_MS = 30_000;

  private static final int RETRY_MS = 500;

  /** The kind of source that is consumed. */
  enum Mode {
    /** A queue or durable subscription. Each message succeeds or fails independently. */
    SHARED,
    /** Like {@link #SHARED}, but the service deletes the subscription when it has no receivers. */
    TEMPORARY,
    /** A consumer group of a stream. A failed message blocks the messages after it. */
    ORDERED
  }

  /** Handles one message. */
  interface RawHandler {
    void handle(Messaging.IncomingMessage message) throws Exception;
  }

  private final Messaging messaging;
  private final String path;
  private final Mode mode;
  private final ConsumerOptions options;
  private final RawHandler handler;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile boolean isStopped;

  ConsumerLoop(
      Messaging messaging, String path, Mode mode, ConsumerOptions options, RawHandler handler) {
    if (mode == Mode.ORDERED && options.delivery() == Delivery.AT_MOST_ONCE) {
      throw new IllegalArgumentException(
          "a stream delivers at least once: use a queue or topic for AT_MOST_ONCE");
    }
    this.messaging = messaging;
    this.path = path;
    this.mode = mode;
    this.options = options;
    this.handler = handler;
  }

  void start() {
    for (int i = 0; i < options.concurrency(); i++) {
      threads.add(Threads.start("aether-consumer", this::run));
    }
  }

  void stop() {
    isStopped = true;
  }

  /** Waits until the consumer threads have exited, or the deadline has passed. */
  void await(long deadlineNanos) {
    try {
      for (Thread thread : threads) {
        if (thread != Thread.currentThread()) {
          thread.join(Math.max(1, Threads.msUntil(deadlineNanos)));
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    boolean isFailing = false;
    while (!isStopped) {
      try {
        List<Messaging.IncomingMessage> messages = receive();
        if (options.delivery() == Delivery.AT_MOST_ONCE) {
          // The service has already acknowledged these messages, so a failure is only logged.
          messages.forEach(this::runHandler);
        } else if (!messages.isEmpty()) {
          handleBatch(messages);
        }
        isFailing = false;
      } catch (CallException failure) {
        if (!isFailing && !isStopped) {
          Log.warn("the consumer of " + path + " is retrying: " + failure.getMessage());
        }
        isFailing = true;
        Threads.sleep(isStopped ? 0 : RETRY_MS);
      }
    }
  }

  private List<Messaging.IncomingMessage> receive() {
    var request = new HashMap<String, Object>();
    request.put("max", options.prefetch());
    request.put("waitMs", POLL_DURATION.toMillis());
    request.put("ackTimeoutMs", ACK_TIMEOUT_MS);
    if (mode != Mode.ORDERED) {
      request.put("maxAttempts", options.maxAttempts());
      request.put("backoffMs", options.backoff().toMillis());
    }
    if (options.delivery() == Delivery.AT_MOST_ONCE) {
      request.put("delivery", "at-most-once");
    }
    if (mode == Mode.TEMPORARY) {
      request.put("temporary", true);
    }
    return messaging.post(path + "/receive", request, POLL_DURATION).messages();
  }

  /**
   * Handles messages in order, and extends their acknowledgement timeout meanwhile. Successes are
   * acknowledged together, before the next failure is reported or at the end of the batch.
   */
  private void handleBatch(List<Messaging.IncomingMessage> messages) {
    var receiptsToExtend =
        new CopyOnWriteArrayList<>(messages.stream().map(message -> message.receipt()).toList());
    Runnable extend =
        () ->
            Operation.runAsync(path, () -> postReceipts("/extend", List.copyOf(receiptsToExtend)));
    long periodMs = ACK_TIMEOUT_MS / 3;
    Future<?> extensionTask =
        Threads.TIMER.scheduleAtFixedRate(extend, periodMs, periodMs, TimeUnit.MILLISECONDS);
    var receiptsToAck = new ArrayList<String>();
    try {
      for (Messaging.IncomingMessage message : messages) {
        String error = runHandler(message);
        if (error == null) {
          receiptsToAck.add(message.receipt());
          continue;
        }
        postReceipts("/ack", receiptsToAck);
        receiptsToAck.clear();
        receiptsToExtend.remove(message.receipt());
        messaging.post(
            path + "/nack", Map.of("receipts", List.of(message.receipt()), "error", error));
        if (mode == Mode.ORDERED) {
          return;
        }
      }
      postReceipts("/ack", receiptsToAck);
    } finally {
      extensionTask.cancel(false);
    }
  }

  /** Handles a message. Returns the error text, or null on success. */
  private String runHandler(Messaging.IncomingMessage message) {
    try {
      handler.handle(message);
      return null;
    } catch (Exception | LinkageError | AssertionError | StackOverflowError thrown) {
      Throwable failure = Threads.unwrap(thrown);
      Log.failure("the consumer of " + path, failure);
      return failure.toString();
    } finally {
      // Clear any interrupt that the handler left, because it would close the next connection.
      Thread.interrupted();
    }
  }

  private void postReceipts(String action, List<String> receipts) {
    if (!receipts.isEmpty()) {
      messaging.post(path + action, Map.of("receipts", receipts));
    }
  }
}
