package dev.aether.slice;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An event log that can be replayed from any offset. Kafka clients see it as a topic.
 *
 * @param <T> the value type
 */
public interface EventStream<T> {
  /**
   * The position of an event in the stream.
   *
   * @param partition the partition that holds the event
   * @param offset the event's offset in the partition
   */
  record Position(int partition, long offset) {}

  /** Appends an event. The future completes when a majority of the nodes have it on disk. */
  default CompletableFuture<Position> append(T value) {
    return append(null, value);
  }

  /**
   * Appends an event with a key. Events with the same key go to the same partition, in the order of
   * the calls.
   */
  CompletableFuture<Position> append(String key, T value);

  /** Reads up to {@code max} events from a partition, starting at {@code fromOffset}. */
  CompletableFuture<List<Message<T>>> read(int partition, long fromOffset, int max);

  /** Starts a consumer with the default options. */
  default Subscription consume(String group, Message.Handler<T> handler) {
    return consume(group, ConsumerOptions.DEFAULT, handler);
  }

  /**
   * Starts a consumer that handles the events of each partition in order. The consumers of a group
   * share the partitions. A new group starts at the earliest event.
   */
  Subscription consume(String group, ConsumerOptions options, Message.Handler<T> handler);

  /** Moves a consumer group, so that it continues at the given position. */
  CompletableFuture<Void> seek(String group, Position position);
}
