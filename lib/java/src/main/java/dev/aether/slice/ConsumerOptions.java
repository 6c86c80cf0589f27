package dev.aether.slice;

import java.time.Duration;
import java.util.Objects;

/**
 * How messages are consumed.
 *
 * @param concurrency how many threads handle messages
 * @param prefetch how many messages each of them takes at a time
 * @param maxAttempts after so many failures a message of a queue or topic is a dead letter; that of
 *     a stream comes again until it is handled
 * @param backoff the wait before the second attempt, which grows with further ones
 * @param delivery whether a failed message is delivered again at all
 */
public record ConsumerOptions(
    int concurrency, int prefetch, int maxAttempts, Duration backoff, Delivery delivery) {
  /** One thread, 16 messages at a time, five attempts, one second. */
  public static final ConsumerOptions DEFAULT =
      new ConsumerOptions(1, 16, 5, Duration.ofSeconds(1));

  /** Refuses numbers below 1, and a prefetch above 1,000. */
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

  /** The same with another number of threads. */
  public ConsumerOptions withConcurrency(int threads) {
    return new ConsumerOptions(threads, prefetch, maxAttempts, backoff, delivery);
  }

  /** The same with other attempts. */
  public ConsumerOptions withRetries(int attempts, Duration firstBackoff) {
    return new ConsumerOptions(concurrency, prefetch, attempts, firstBackoff, delivery);
  }
}
