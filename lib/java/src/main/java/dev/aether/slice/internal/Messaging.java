package dev.aether.slice.internal;

import dev.aether.slice.EventStream;
import dev.aether.slice.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A client of the messaging service, which also tracks the consumers that it started. */
final class Messaging {
  /** An outgoing message. {@code value} is JSON. */
  record OutgoingMessage(String value, String key, Map<String, String> headers) {
    /** Returns the number of characters in the value, key and headers. */
    int length() {
      int length = value.length() + (key == null ? 0 : key.length());
      for (var header : headers.entrySet()) {
        length += header.getKey().length() + header.getValue().length();
      }
      return length;
    }
  }

  /** An incoming message. */
  record IncomingMessage(
      String value,
      String key,
      Map<String, String> headers,
      Integer partition,
      Long offset,
      Long timestampMs,
      String receipt,
      Integer attempt,
      Object replyTo) {}

  /** A response of the service. Only the fields of the requested operation are set. */
  record Response(
      List<IncomingMessage> messages,
      IncomingMessage message,
      List<EventStream.Position> positions,
      Long count) {}

  private final Platform platform;
  private final Set<ConsumerLoop> consumers = ConcurrentHashMap.newKeySet();
  private final Map<String, Outbox> outboxes = new ConcurrentHashMap<>();

  Messaging(Platform platform) {
    this.platform = platform;
  }

  /** Returns the outbox that all handles of a destination share. */
  Outbox outbox(String source, String path) {
    return outboxes.computeIfAbsent(path, _ -> new Outbox(this, source, path));
  }

  Response post(String path, Map<String, Object> request) {
    return post(path, request, Duration.ZERO);
  }

  /** Sends a request that the service may hold for up to {@code wait} before it responds. */
  Response post(String path, Map<String, Object> request, Duration wait) {
    return Json.read(platform.messaging(path, request, wait), Response.class);
  }

  Subscription start(ConsumerLoop consumer) {
    consumer.start();
    consumers.add(consumer);
    return () -> {
      consumers.remove(consumer);
      consumer.stop();
      consumer.await(CurrentCall.deadlineAfter(Shutdown.DRAIN_TIME));
    };
  }

  void endConsumers() {
    long deadlineNanos = CurrentCall.deadlineAfter(Shutdown.DRAIN_TIME);
    consumers.forEach(ConsumerLoop::stop);
    consumers.forEach(consumer -> consumer.await(deadlineNanos));
    consumers.clear();
  }
}
