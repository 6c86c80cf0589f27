package dev.aether.slice.internal;

import java.time.Duration;

/** Divides the grace period between SIGTERM and SIGKILL. */
final class Shutdown {
  private static final long GRACE_MS =
      Long.parseLong(System.getenv().getOrDefault("AETHER_STOP_TIMEOUT_MS", "10000"));

  /** For requests and messages in progress. The rest is for the slice's own cleanup. */
  static final Duration DRAIN_TIME = Duration.ofMillis(GRACE_MS * 7 / 10);

  private Shutdown() {}
}
