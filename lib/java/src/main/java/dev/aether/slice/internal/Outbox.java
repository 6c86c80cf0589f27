package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.EventStream.Position;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends the messages of one queue, topic or stream. Only one request at a time carries a given key,
 * and the messages that wait meanwhile go in one batch. Messages without a key count as one key.
 */
final class Outbox {
  /** The service's limit of messages per request. */
  private static final int MESSAGES_MAX = 1_000;

  /** Limit on a batch's characters. At three bytes each, it stays below the service's limit. */
  private static final int BATCH_LENGTH_MAX = 256 << 10;

  /** Limit on concurrent requests. With more, batches would be smaller and no faster. */
  private static final int REQUESTS_MAX = 8;

  /** The messages of one call, which have the same key and stay in one request. */
  private record Send<T>(
      List<Messaging.OutgoingMessage> messages,
      boolean confirms,
      Function<List<Position>, T> toResult,
      Operation<T> operation,
      CompletableFuture<Void> ended) {
    String key() {
      return messages.getFirst().key();
    }

    int length() {
      return messages.stream().mapToInt(Messaging.OutgoingMessage::length).sum();
    }

    void finish(Supplier<List<Position>> positions) {
      ended.complete(null);
      operation.finish(() -> toResult.apply(positions.get()));
    }

    void expire() {
      ended.complete(null);
      operation.finish(operation::failUnsent);
    }
  }

  private final Messaging messaging;
  private final String source;
  private final String path;
  private final List<Send<?>> waiting = new LinkedList<>();
  private final Set<String> keysInFlight = new HashSet<>();
  private int requestCount;
  private CompletableFuture<Void> lastSend = Operation.NOW;

  Outbox(Messaging messaging, String source, String path) {
    this.messaging = messaging;
    this.source = source;
    this.path = path;
  }

  /** Sends messages. {@code toResult} gets their positions, or none unless {@code confirms}. */
  <T> CompletableFuture<T> send(
      List<Messaging.OutgoingMessage> messages,
      boolean confirms,
      Function<List<Position>, T> toResult) {
    var ended = new CompletableFuture<Void>();
    return Operation.admit(
        source, operation -> enqueue(new Send<>(messages, confirms, toResult, operation, ended)));
  }

  /** Returns a future that completes when the last send so far has succeeded or failed. */
  synchronized CompletableFuture<Void> lastSend() {
    return lastSend;
  }

  private synchronized void enqueue(Send<?> send) {
    waiting.add(send);
    lastSend = send.ended();
    if (!keysInFlight.contains(send.key())) {
      startRequests();
    }
  }

  private synchronized void startRequests() {
    while (requestCount < REQUESTS_MAX) {
      List<Send<?>> batch = takeBatch();
      if (batch.isEmpty()) {
        return;
      }
      requestCount++;
      batch.forEach(send -> keysInFlight.add(send.key()));
      Threads.start("aether-send", () -> run(batch));
    }
  }

  private List<Send<?>> takeBatch() {
    var batch = new ArrayList<Send<?>>();
    int count = 0;
    int length = 0;
    for (var sends = waiting.iterator(); sends.hasNext(); ) {
      Send<?> send = sends.next();
      if (keysInFlight.contains(send.key())) {
        continue;
      }
      if (send.operation().remainingWaitMs() == 0) {
        sends.remove();
        send.expire();
        continue;
      }
      count += send.messages().size();
      length += send.length();
      // The first send is taken even if it exceeds a limit, so that the service judges it.
      if (!batch.isEmpty() && (count > MESSAGES_MAX || length > BATCH_LENGTH_MAX)) {
        break;
      }
      sends.remove();
      batch.add(send);
    }
    return batch;
  }

  private void run(List<Send<?>> batch) {
    post(batch);
    synchronized (this) {
      requestCount--;
      batch.forEach(send -> keysInFlight.remove(send.key()));
      startRequests();
    }
  }

  private void post(List<Send<?>> batch) {
    var messages = batch.stream().flatMap(send -> send.messages().stream()).toList();
    boolean confirms = batch.stream().anyMatch(Send::confirms);
    Map<String, Object> request = Map.of("messages", messages, "confirm", confirms);
    var positions = new CompletableFuture<List<Position>>();
    // One caller's deadline must not fail the messages of others.
    CurrentCall.within(
        batch.size() == 1 ? batch.getFirst().operation().call : null,
        () -> Threads.completeWith(positions, () -> messaging.post(path, request).positions()));
    if (batch.size() > 1 && isRefused(positions)) {
      // Nothing was stored. Resend one by one, so that an invalid message does not fail the rest.
      batch.forEach(send -> post(List.of(send)));
      return;
    }
    int next = 0;
    for (Send<?> send : batch) {
      int from = next;
      int to = from + send.messages().size();
      send.finish(() -> confirms ? positions.join().subList(from, to) : positions.join());
      next = to;
    }
  }

  private static boolean isRefused(CompletableFuture<?> response) {
    return response.isCompletedExceptionally()
        && response.exceptionNow() instanceof CallException failure
        && failure.kind() == CallException.Kind.REFUSED_INPUT;
  }
}
