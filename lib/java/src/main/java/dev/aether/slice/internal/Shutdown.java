package dev.aether.slice.internal;

import java.time.Duration;

/** The time budget for the grace period between SIGTERM and SIGKILL. */
final class Shutdown {
  private static final long GRACE_MS =
      Long.parseLong(System.getenv().getOrDefault("AETHER_STOP_TIMEOUT_MS", "10000"));

  /**
   * Time allowed for requests and messages in progress. The rest of the grace period is for the
   * slice's own cleanup.
   */
  static final Duration DRAIN_TIME = Duration.ofMillis(GRACE_MS * 7 / 10);

  private Shutdown() {}
}
