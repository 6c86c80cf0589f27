package dev.aether.slice.internal;

import dev.aether.slice.EventStream;
import dev.aether.slice.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The messaging service as one client uses it, with the consumers that it has started. */
final class Messaging {
  /** A message as it is sent. {@code value} is JSON. */
  record Sent(String value, String key, Map<String, String> headers) {}

  /** A message as it is received. */
  record Received(
      String value,
      String key,
      Map<String, String> headers,
      Integer partition,
      Long offset,
      Long timestampMs,
      String receipt,
      Integer attempt,
      Object replyTo) {}

  /** All that answers may have. */
  record Answer(
      List<Received> messages,
      Received message,
      List<EventStream.Position> positions,
      Long count) {}

  private final Platform platform;
  private final Set<ConsumerLoop> consumers = ConcurrentHashMap.newKeySet();

  Messaging(Platform platform) {
    this.platform = platform;
  }

  Answer ask(String path, Map<String, Object> request) {
    return ask(path, request, Duration.ZERO);
  }

  /** For a request that the service answers after up to {@code wait}. */
  Answer ask(String path, Map<String, Object> request, Duration wait) {
    return Json.read(platform.messaging(path, request, wait), Answer.class);
  }

  Subscription start(ConsumerLoop consumer) {
    consumer.start();
    consumers.add(consumer);
    return () -> {
      consumers.remove(consumer);
      consumer.stop();
      consumer.await(CurrentCall.endOf(Shutdown.DRAIN_TIME));
    };
  }

  void endConsumers() {
    long endNanos = CurrentCall.endOf(Shutdown.DRAIN_TIME);
    consumers.forEach(ConsumerLoop::stop);
    consumers.forEach(consumer -> consumer.await(endNanos));
    consumers.clear();
  }
}
