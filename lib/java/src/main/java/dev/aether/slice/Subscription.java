package dev.aether.slice;

/** A running consumer. It ends by itself when its slice stops or its client is closed. */
public interface Subscription extends AutoCloseable {
  /** Takes no more messages, and waits a few seconds for those that it has. */
  @Override
  void close();
}
