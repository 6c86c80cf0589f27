package dev.aether.slice.internal;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;

/** Keeps connections between requests. There are at most as many as were in use at once. */
final class IdleConnections {
  /** Servers close idle connections after a while, and a request that meets this is lost. */
  private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(4);

  private record Idle(Connection connection, long sinceNanos) {}

  private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();

  /** Null when there is none. */
  Connection take() {
    for (Idle next = idle.pollFirst(); next != null; next = idle.pollFirst()) {
      if (System.nanoTime() - next.sinceNanos() < IDLE_NANOS_MAX && next.connection().isUsable()) {
        return next.connection();
      }
      next.connection().close();
    }
    return null;
  }

  void give(Connection connection) {
    idle.addFirst(new Idle(connection, System.nanoTime()));
  }

  void close() {
    for (Idle next = idle.poll(); next != null; next = idle.poll()) {
      next.connection().close();
    }
  }
}
