package dev.aether.slice.internal;

import java.time.Duration;
import java.util.Optional;

/**
 * The incoming call that a thread is handling. Work that continues after the response has no
 * current call.
 */
public final class CurrentCall {
  /** The protocol's maximum timeout, about 24 days. Longer timeouts are reduced to it. */
  private static final Duration TIMEOUT_MAX = Duration.ofMillis(Integer.MAX_VALUE);

  private static final ScopedValue<CurrentCall> CURRENT = ScopedValue.newInstance();

  private final long deadlineNanos;
  private volatile boolean hasResponded;

  CurrentCall(long deadlineNanos) {
    this.deadlineNanos = deadlineNanos;
  }

  /** Returns the current thread's call, or null if there is none. */
  static CurrentCall get() {
    CurrentCall call = CURRENT.isBound() ? CURRENT.get() : null;
    return call == null || call.hasResponded ? null : call;
  }

  public static Optional<Duration> remaining() {
    return Optional.ofNullable(get())
        .map(call -> Duration.ofMillis(Threads.msUntil(call.deadlineNanos)));
  }

  /**
   * Returns the {@link System#nanoTime} deadline of a wait that starts now. It is never later than
   * the current call's deadline.
   */
  static long deadlineAfter(Duration timeout) {
    long timeoutAtNanos =
        System.nanoTime() + (timeout.compareTo(TIMEOUT_MAX) > 0 ? TIMEOUT_MAX : timeout).toNanos();
    CurrentCall call = get();
    // Compare by subtraction, because nanoTime values can overflow.
    return call != null && call.deadlineNanos - timeoutAtNanos < 0
        ? call.deadlineNanos
        : timeoutAtNanos;
  }

  static void within(CurrentCall call, Runnable work) {
    ScopedValue.where(CURRENT, call).run(work);
  }

  /** Returns the time until the deadline, which no longer applies after the response. */
  int remainingMs() {
    return hasResponded ? Integer.MAX_VALUE : Threads.msUntil(deadlineNanos);
  }

  void markResponded() {
    hasResponded = true;
  }
}
