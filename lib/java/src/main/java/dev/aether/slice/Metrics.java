package dev.aether.slice;

import java.util.Map;

/**
 * Numbers for the node's {@code /metrics}, under names in Prometheus's form such as {@code
 * orders_total}. An instance has at most 1,000 combinations of name and labels.
 */
public interface Metrics {
  /** A number that only grows. The same name gives the same counter. */
  Counter counter(String name, String help);

  /** A number that goes up and down. The same name gives the same gauge. */
  Gauge gauge(String name, String help);

  /** A number that only grows. */
  interface Counter {
    /** Adds to the value that has these labels. */
    void add(double amount, Map<String, String> labels);

    /** Adds one to the value without labels. */
    default void increment() {
      add(1, Map.of());
    }
  }

  /** A number that goes up and down. */
  interface Gauge {
    /** Replaces the value that has these labels. */
    void set(double value, Map<String, String> labels);

    /** Replaces the value without labels. */
    default void set(double value) {
      set(value, Map.of());
    }
  }
}
