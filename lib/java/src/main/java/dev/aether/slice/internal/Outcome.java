package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CallException;

/**
 * The JSON of a result, or why there is none.
 *
 * @param failure null for a result
 * @param body the result, or the reason for the failure in UTF-8
 * @param mayRepeat whether the method is idempotent, or has not run
 */
public record Outcome(CallException.Kind failure, byte[] body, boolean mayRepeat) {
  /** The largest input or result of a call. */
  static final int BYTES_MAX = 4 << 20;

  /** A reason is read by people. */
  private static final int REASON_LENGTH_MAX = 16_384;

  static final Outcome LATE =
      failed(CallException.Kind.TIMEOUT, "the call timed out", false);

  static Outcome failed(CallException.Kind kind, String reason, boolean mayRepeat) {
    String text = reason == null ? kind.id() : reason;
    String clipped = text.substring(0, Math.min(text.length(), REASON_LENGTH_MAX));
    return new Outcome(kind, clipped.getBytes(UTF_8), mayRepeat);
  }

  /** The failure of a call that has not run. */
  public static Outcome unsent(CallException.Kind kind, String reason) {
    return failed(kind, reason, true);
  }

  /** A kind that a later release has added counts as {@code fallback}. */
  static CallException.Kind kindOf(Object id, CallException.Kind fallback) {
    for (CallException.Kind kind : CallException.Kind.values()) {
      if (kind.id().equals(id)) {
        return kind;
      }
    }
    return fallback;
  }

  String reason() {
    return new String(body, UTF_8);
  }

  /** A method fails when its own calls run out of time, maybe before the caller's timer notices. */
  Outcome asOf(long endNanos) {
    return failure == CallException.Kind.FAILED && Threads.msUntil(endNanos) == 0 ? LATE : this;
  }

  /** Whether another instance may be asked, and might do better. */
  boolean isWorthAnother() {
    return mayRepeat
        && (failure == CallException.Kind.OVERLOADED
            || failure == CallException.Kind.NO_INSTANCE
            || failure == CallException.Kind.OUTCOME_UNKNOWN);
  }
}
