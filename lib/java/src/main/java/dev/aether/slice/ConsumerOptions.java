package dev.aether.slice;

import java.time.Duration;
import java.util.Objects;

/**
 * The settings of a message consumer.
 *
 * @param concurrency the number of threads that handle messages
 * @param prefetch the number of messages that each thread receives at a time
 * @param maxAttempts the number of failures after which a queue or topic message becomes a dead
 *     letter; a stream message is redelivered until it is handled
 * @param backoff the delay before the second attempt, which grows with each further attempt
 * @param delivery the delivery guarantee, which decides whether a failed message is redelivered
 */
public record ConsumerOptions(
    int concurrency, int prefetch, int maxAttempts, Duration backoff, Delivery delivery) {
  /** The defaults: one thread, a prefetch of 16, five attempts and a backoff of one second. */
  public static final ConsumerOptions DEFAULT =
      new ConsumerOptions(1, 16, 5, Duration.ofSeconds(1));

  /** Rejects numbers below 1, and a prefetch above 1,000. */
  public ConsumerOptions {
    if (concurrency < 1 || maxAttempts < 1 || prefetch < 1 || prefetch > 1_000) {
      throw new IllegalArgumentException(
          "concurrency and maxAttempts must be at least 1, and prefetch must be from 1 to 1000");
    }
    Objects.requireNonNull(backoff, "backoff");
    Objects.requireNonNull(delivery, "delivery");
  }

  /** Configures a consumer with at-least-once delivery. */
  public ConsumerOptions(int concurrency, int prefetch, int maxAttempts, Duration backoff) {
    this(concurrency, prefetch, maxAttempts, backoff, Delivery.AT_LEAST_ONCE);
  }

  /** Returns a copy with another delivery guarantee. */
  public ConsumerOptions withDelivery(Delivery guarantee) {
    return new ConsumerOptions(concurrency, prefetch, maxAttempts, backoff, guarantee);
  }

  /** Returns a copy with another number of threads. */
  public ConsumerOptions withConcurrency(int threads) {
    return new ConsumerOptions(threads, prefetch, maxAttempts, backoff, delivery);
  }

  /** Returns a copy with another attempt limit and initial backoff. */
  public ConsumerOptions withRetries(int attempts, Duration firstBackoff) {
    return new ConsumerOptions(concurrency, prefetch, attempts, firstBackoff, delivery);
  }
}
