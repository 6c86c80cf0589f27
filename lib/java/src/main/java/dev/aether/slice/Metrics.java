package dev.aether.slice;

import java.util.Map;

/**
 * Metrics that the node publishes at {@code /metrics}. Names follow the Prometheus format, such as
 * {@code orders_total}. An instance can have at most 1,000 combinations of name and labels.
 */
public interface Metrics {
  /** Returns the counter with this name, and creates it if necessary. */
  Counter counter(String name, String help);

  /** Returns the gauge with this name, and creates it if necessary. */
  Gauge gauge(String name, String help);

  /** A metric that only increases. */
  interface Counter {
    /** Adds to the value that has these labels. */
    void add(double amount, Map<String, String> labels);

    /** Adds one to the value without labels. */
    default void increment() {
      add(1, Map.of());
    }
  }

  /** A metric that can increase and decrease. */
  interface Gauge {
    /** Sets the value that has these labels. */
    void set(double value, Map<String, String> labels);

    /** Sets the value without labels. */
    default void set(double value) {
      set(value, Map.of());
    }
  }
}
