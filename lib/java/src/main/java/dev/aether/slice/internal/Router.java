package dev.aether.slice.internal;

import dev.aether.slice.Response;
import dev.aether.slice.Route;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Dispatches requests to routes. In a unit test, several slices share one router. */
public final class Router {
  private static final List<String> METHODS =
      List.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS");

  private final Consumer<List<Route>> publisher;
  private volatile List<RoutePattern> patterns = List.of();
  private boolean hasStarted;

  /**
   * Creates a router. {@code publisher} sends the full route list to the node after each change,
   * and throws if the node rejects it.
   */
  public Router(Consumer<List<Route>> publisher) {
    this.publisher = publisher;
  }

  synchronized void register(SliceRoutes owner, Route... routes) {
    var updated = new ArrayList<>(patterns);
    for (Route route : routes) {
      var added = new RoutePattern(route, owner);
      for (RoutePattern existing : updated) {
        if (existing.key.equals(added.key)) {
          throw new IllegalArgumentException(SliceRoutes.nameOf(route) + " is already registered");
        }
      }
      updated.add(added);
    }
    updated.sort(RoutePattern.PRECEDENCE);
    replacePatterns(updated);
  }

  synchronized void unregister(SliceRoutes owner, Route... routes) {
    List<String> keys = Stream.of(routes).map(route -> new RoutePattern(route, owner).key).toList();
    replacePatterns(patterns.stream().filter(existing -> !keys.contains(existing.key)).toList());
  }

  /**
   * Publishes the routes registered so far as one list. Later changes are published immediately.
   */
  synchronized void publish() {
    hasStarted = true;
    if (!patterns.isEmpty()) {
      replacePatterns(patterns);
    }
  }

  /** Replaces the routes, and restores the previous routes if publishing fails. */
  private void replacePatterns(List<RoutePattern> changed) {
    List<RoutePattern> previous = patterns;
    patterns = changed;
    try {
      if (hasStarted) {
        publisher.accept(changed.stream().map(pattern -> pattern.route).toList());
      }
    } catch (RuntimeException failure) {
      patterns = previous;
      throw failure;
    }
  }

  /**
   * Runs the matching handler, and returns its response. Failures become error responses, so this
   * never throws.
   */
  public Response answer(HttpHead head, InputStream body) {
    String method = head.line().get(0);
    String path = head.line().get(1).split("\\?", 2)[0];
    String host = parseHost(head);
    for (RoutePattern pattern : patterns) {
      Map<String, String> params = pattern.acceptsMethod(method) ? pattern.match(host, path) : null;
      if (params != null) {
        return pattern.owner.handle(pattern.route, head, params, body);
      }
    }
    List<RoutePattern> pathMatches =
        patterns.stream().filter(pattern -> pattern.match(host, path) != null).toList();
    if (pathMatches.isEmpty()) {
      return Problem.of(404, "Nothing is registered for " + path + ".");
    }
    String allowed =
        METHODS.stream()
            .filter(
                candidate ->
                    pathMatches.stream().anyMatch(pattern -> pattern.acceptsMethod(candidate)))
            .collect(Collectors.joining(", "));
    return Problem.of(405, "Allowed methods: " + allowed + ".").header("Allow", allowed);
  }

  private static String parseHost(HttpHead head) {
    String host = Objects.requireNonNullElse(head.header("host"), "").toLowerCase(Locale.ROOT);
    int colon = host.lastIndexOf(':');
    // A colon inside the brackets of an IPv6 address does not begin a port.
    String name = colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }
}
