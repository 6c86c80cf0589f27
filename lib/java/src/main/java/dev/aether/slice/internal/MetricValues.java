package dev.aether.slice.internal;

import dev.aether.slice.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of a slice. */
public final class MetricValues implements Metrics {
  /** The node's limit on metric values per instance. */
  private static final int VALUES_MAX = 1_000;

  private record Metric(String help, String type, Map<Map<String, String>, Double> values) {}

  private final Map<String, Metric> metrics = new ConcurrentHashMap<>();
  private final AtomicInteger valueCount = new AtomicInteger();

  @Override
  public Counter counter(String name, String help) {
    Metric metric = register(name, help, "counter");
    return (amount, labels) -> {
      if (amount >= 0 && tryReserve(metric, labels, amount)) {
        metric.values().merge(Map.copyOf(labels), amount, Double::sum);
      }
    };
  }

  @Override
  public Gauge gauge(String name, String help) {
    Metric metric = register(name, help, "gauge");
    return (value, labels) -> {
      if (tryReserve(metric, labels, value)) {
        metric.values().put(Map.copyOf(labels), value);
      }
    };
  }

  /** Returns the value of a metric, or zero if it has not been recorded. */
  public double value(String name, Map<String, String> labels) {
    Metric metric = metrics.get(name);
    return metric == null ? 0 : metric.values().getOrDefault(labels, 0.0);
  }

  /** Returns all metrics in the format that the node expects. */
  List<Object> report() {
    var report = new ArrayList<Object>();
    metrics.forEach(
        (name, metric) -> {
          var values = new ArrayList<Object>();
          metric
              .values()
              .forEach((labels, value) -> values.add(Map.of("labels", labels, "value", value)));
          report.add(
              Map.of("name", name, "help", metric.help(), "type", metric.type(), "values", values));
        });
    return report;
  }

  private Metric register(String name, String help, String type) {
    if (!name.matches("(?!aether_|nodejs_|process_)[a-zA-Z_]\\w*")) {
      throw new IllegalArgumentException(
          "'"
              + name
              + "' is not a valid metric name: use letters, digits and _, as in orders_total,"
              + " and not the node's prefixes aether_, nodejs_ and process_");
    }
    Metric metric =
        metrics.computeIfAbsent(name, key -> new Metric(help, type, new ConcurrentHashMap<>()));
    if (!metric.type().equals(type)) {
      throw new IllegalArgumentException(name + " is a " + metric.type() + " already");
    }
    return metric;
  }

  /**
   * Reports whether a value can be recorded. Non-finite values and labels over the limit are
   * dropped without an exception, because recording a metric must not fail the measured work.
   */
  private boolean tryReserve(Metric metric, Map<String, String> labels, double value) {
    if (!Double.isFinite(value) || metric.values().containsKey(labels)) {
      return Double.isFinite(value);
    }
    // The count stops one above the limit, so that the warning is logged only once.
    int previousCount = valueCount.getAndUpdate(count -> Math.min(count + 1, VALUES_MAX + 1));
    if (previousCount == VALUES_MAX) {
      Log.warn("the metrics have " + VALUES_MAX + " values; further labels are dropped");
    }
    return previousCount < VALUES_MAX;
  }
}
