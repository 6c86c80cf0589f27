package dev.aether.slice;

/** The delivery guarantee of a consumer. */
public enum Delivery {
  /** A message is delivered again if its handler fails or its instance crashes. */
  AT_LEAST_ONCE,
  /**
   * A message is never delivered again, and a crash loses all prefetched messages. Streams do not
   * support it.
   */
  AT_MOST_ONCE
}
