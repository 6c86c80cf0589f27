package dev.aether.slice.internal;

import java.time.Duration;
import java.util.Optional;

/** The call that a thread works for. Work that outlasts the answer has none. */
public final class CurrentCall {
  /** Longer timeouts count as this one, 24 days, as in the protocol. */
  private static final Duration TIMEOUT_MAX = Duration.ofMillis(Integer.MAX_VALUE);

  private static final ThreadLocal<CurrentCall> CURRENT = new ThreadLocal<>();

  private final long endNanos;
  private volatile boolean isAnswered;

  CurrentCall(long endNanos) {
    this.endNanos = endNanos;
  }

  /** Null when there is none. */
  static CurrentCall get() {
    CurrentCall call = CURRENT.get();
    return call == null || call.isAnswered ? null : call;
  }

  public static Optional<Duration> remaining() {
    return Optional.ofNullable(get()).map(it -> Duration.ofMillis(Threads.msUntil(it.endNanos)));
  }

  /** When a wait that begins now has to end, by {@link System#nanoTime}. */
  static long endOf(Duration timeout) {
    long own =
        System.nanoTime() + (timeout.compareTo(TIMEOUT_MAX) > 0 ? TIMEOUT_MAX : timeout).toNanos();
    CurrentCall call = get();
    return call != null && call.endNanos - own < 0 ? call.endNanos : own;
  }

  static void within(CurrentCall call, Runnable work) {
    CURRENT.set(call);
    try {
      work.run();
    } finally {
      CURRENT.set(null);
    }
  }

  void answered() {
    isAnswered = true;
  }
}
