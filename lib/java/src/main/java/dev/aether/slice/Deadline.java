package dev.aether.slice;

import dev.aether.slice.internal.CurrentCall;
import java.time.Duration;
import java.util.Optional;

/** The deadline of the call that is being answered. */
public final class Deadline {
  private Deadline() {}

  /**
   * How long the caller still waits. It is known in an exported method and in what that chains to
   * the futures of this library, until the method has answered.
   */
  public static Optional<Duration> remaining() {
    return CurrentCall.remaining();
  }
}
