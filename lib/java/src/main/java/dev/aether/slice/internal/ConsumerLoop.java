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
  private static final Duration POLL = Duration.ofSeconds(1);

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
  interface Work {
    void handle(Messaging.Received message) throws Exception;
  }

  private final Messaging messaging;
  private final String path;
  private final Mode mode;
  private final ConsumerOptions options;
  private final Work work;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile boolean isStopped;

  ConsumerLoop(Messaging messaging, String path, Mode mode, ConsumerOptions options, Work work) {
    if (mode == Mode.ORDERED && options.delivery() == Delivery.AT_MOST_ONCE) {
      throw new IllegalArgumentException(
          "a stream delivers at least once: use a queue or topic for AT_MOST_ONCE");
    }
    this.messaging = messaging;
    this.path = path;
    this.mode = mode;
    this.options = options;
    this.work = work;
  }

  void start() {
    for (int i = 0; i < options.concurrency(); i++) {
      threads.add(Threads.start("aether-consumer", this::run));
    }
  }

  void stop() {
    isStopped = true;
  }

  void await(long endNanos) {
    try {
      for (Thread thread : threads) {
        if (thread != Thread.currentThread()) {
          thread.join(Math.max(1, Threads.msUntil(endNanos)));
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
        List<Messaging.Received> messages = receive();
        if (options.delivery() == Delivery.AT_MOST_ONCE) {
          // The service has already acknowledged these messages, so a failure is only logged.
          messages.forEach(this::errorOf);
        } else if (!messages.isEmpty()) {
          handle(messages);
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

  private List<Messaging.Received> receive() {
    var request = new HashMap<String, Object>();
    request.put("max", options.prefetch());
    request.put("waitMs", POLL.toMillis());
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
    return messaging.ask(path + "/receive", request, POLL).messages();
  }

  private void handle(List<Messaging.Received> messages) {
    var held = new CopyOnWriteArrayList<>(messages.stream().map(it -> it.receipt()).toList());
    Runnable extend = () -> Threads.run(path, () -> tell("/extend", List.copyOf(held)));
    long periodMs = ACK_TIMEOUT_MS / 3;
    Future<?> extending =
        Threads.TIMER.scheduleAtFixedRate(extend, periodMs, periodMs, TimeUnit.MILLISECONDS);
    var done = new ArrayList<String>();
    try {
      for (Messaging.Received message : messages) {
        String error = errorOf(message);
        if (error == null) {
          done.add(message.receipt());
          continue;
        }
        tell("/ack", done);
        done.clear();
        held.remove(message.receipt());
        messaging.ask(
            path + "/nack", Map.of("receipts", List.of(message.receipt()), "error", error));
        if (mode == Mode.ORDERED) {
          return;
        }
      }
      tell("/ack", done);
    } finally {
      extending.cancel(false);
    }
  }

  /** Handles a message. Returns the error text, or null on success. */
  private String errorOf(Messaging.Received message) {
    try {
      work.handle(message);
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

  private void tell(String action, List<String> receipts) {
    if (!receipts.isEmpty()) {
      messaging.ask(path + action, Map.of("receipts", receipts));
    }
  }
}
