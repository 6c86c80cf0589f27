package dev.aether.slice.internal;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;

/** A pool of idle connections. Its size never exceeds the peak number of connections in use. */
final class IdleConnections {
  /**
   * Idle time limit. Servers close idle connections eventually, and a request that races with the
   * close is lost.
   */
  private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(4);

  private record Idle(Connection connection, long sinceNanos) {}

  private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();

  /** Removes and returns a usable connection, or returns null if there is none. */
  Connection take() {
    for (Idle next = idle.pollFirst(); next != null; next = idle.pollFirst()) {
      if (System.nanoTime() - next.sinceNanos() < IDLE_NANOS_MAX && next.connection().isUsable()) {
        return next.connection();
      }
      next.connection().close();
    }
    return null;
  }

  void add(Connection connection) {
    idle.addFirst(new Idle(connection, System.nanoTime()));
  }

  void close() {
    for (Idle next = idle.poll(); next != null; next = idle.poll()) {
      next.connection().close();
    }
  }
}
