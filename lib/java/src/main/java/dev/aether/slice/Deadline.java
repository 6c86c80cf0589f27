package dev.aether.slice;

import dev.aether.slice.internal.CurrentCall;
import java.time.Duration;
import java.util.Optional;

/** The deadline of the call that the current thread is handling. */
public final class Deadline {
  private Deadline() {}

  /**
   * Returns how much longer the caller will wait. The deadline is available in an exported method,
   * and in callbacks that the method chains to this library's futures, until the method has
   * responded. Otherwise the result is empty.
   */
  public static Optional<Duration> remaining() {
    return CurrentCall.remaining();
  }
}
