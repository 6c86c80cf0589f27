package dev.aether.slice;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A log that can be read again from any offset. Kafka clients see it as a topic.
 *
 * @param <T> the type of its values
 */
public interface EventStream<T> {
  /**
   * Where an event is.
   *
   * @param partition its partition
   * @param offset its position in that
   */
  record Position(int partition, long offset) {}

  /** Complete when a majority of the nodes has the event on disk. */
  default CompletableFuture<Position> append(T value) {
    return append(null, value);
  }

  /** Events with the same key are in the same partition, and so keep their order. */
  CompletableFuture<Position> append(String key, T value);

  /** Up to {@code max} events of a partition, from an offset on. */
  CompletableFuture<List<Message<T>>> read(int partition, long fromOffset, int max);

  /** Handles events with the default options. */
  default Subscription consume(String group, Message.Handler<T> handler) {
    return consume(group, ConsumerOptions.DEFAULT, handler);
  }

  /**
   * Handles the events of each partition in their order. The consumers of a group share the
   * partitions; a new group begins with the earliest event.
   */
  Subscription consume(String group, ConsumerOptions options, Message.Handler<T> handler);

  /** Has a group go on at this position. */
  CompletableFuture<Void> seek(String group, Position position);
}
