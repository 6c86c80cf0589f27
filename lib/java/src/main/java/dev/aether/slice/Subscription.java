package dev.aether.slice;

/** A running consumer. It stops automatically when its slice stops or its client is closed. */
public interface Subscription extends AutoCloseable {
  /** Stops receiving messages, and waits a few seconds for received messages to be handled. */
  @Override
  void close();
}
