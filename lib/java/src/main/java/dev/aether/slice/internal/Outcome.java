package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CallException;

/**
 * The outcome of a call: a JSON result or a failure.
 *
 * @param failure the kind of failure, or null on success
 * @param body the result, or the failure reason in UTF-8
 * @param mayRepeat whether a retry is safe, because the method is idempotent or did not run
 */
public record Outcome(CallException.Kind failure, byte[] body, boolean mayRepeat) {
  /** Size limit for the input or result of a call. */
  static final int BYTES_MAX = 4 << 20;

  /** Length limit for a failure reason. Reasons are meant for people, so longer ones are cut. */
  private static final int REASON_LENGTH_MAX = 16_384;

  static final Outcome TIMED_OUT = failed(CallException.Kind.TIMEOUT, "the call timed out", false);

  static Outcome failed(CallException.Kind kind, String reason, boolean mayRepeat) {
    String text = reason == null ? kind.id() : reason;
    String clipped = text.substring(0, Math.min(text.length(), REASON_LENGTH_MAX));
    return new Outcome(kind, clipped.getBytes(UTF_8), mayRepeat);
  }

  /** Returns the failure of a call that did not run, and so is safe to retry. */
  public static Outcome unsent(CallException.Kind kind, String reason) {
    return failed(kind, reason, true);
  }

  /**
   * Returns the kind with this ID, or {@code fallback} if it is unknown, such as a kind from a
   * newer release.
   */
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

  /**
   * Converts a FAILED outcome to a timeout if the deadline has passed. A method fails when its
   * nested calls time out, which can happen before the caller's timer fires.
   */
  Outcome toTimeoutIfExpired(long deadlineNanos) {
    return failure == CallException.Kind.FAILED && Threads.msUntil(deadlineNanos) == 0
        ? TIMED_OUT
        : this;
  }

  /** Reports whether a retry on another instance is safe and might succeed. */
  boolean shouldTryAnotherInstance() {
    return mayRepeat
        && (failure == CallException.Kind.OVERLOADED
            || failure == CallException.Kind.NO_INSTANCE
            || failure == CallException.Kind.OUTCOME_UNKNOWN);
  }
}
