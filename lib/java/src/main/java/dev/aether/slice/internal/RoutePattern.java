package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.Route;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A route compiled for matching requests. */
final class RoutePattern {
  /** Orders routes from most to least specific, in the same way as the routing service. */
  static final Comparator<RoutePattern> PRECEDENCE =
      Comparator.comparing(routePattern -> routePattern.rank);

  /** Maximum length of a host name (RFC 1035 §2.3.4). */
  private static final int HOST_LENGTH_MAX = 253;

  private static final Pattern PARAMETER = Pattern.compile("\\{[A-Za-z_][\\w-]*}");
  private static final Pattern LITERAL = Pattern.compile("[^*?#\\s{}]*");

  final Route route;
  final SliceRoutes owner;

  /** A key that is equal for routes that match the same requests. */
  final String key;

  private final List<String> parameterNames = new ArrayList<>();
  private final Pattern pattern;

  /**
   * The sort key, where lower is more specific. It compares the host, then whether the path is a
   * prefix, then the segments from the left (literal, parameter, wildcard), then the method (HEAD,
   * another method, any method).
   */
  private final String rank;

  RoutePattern(Route route, SliceRoutes owner) {
    this.route = route;
    this.owner = owner;
    String path = route.path();
    if (!path.startsWith("/")) {
      throw malformed(path);
    }
    String[] parts = path.substring(1).split("/", -1);
    var regex = new StringBuilder();
    var segmentRanks = new StringBuilder();
    for (int i = 0; i < parts.length; i++) {
      String part = parts[i];
      if (part.equals("*") && i == parts.length - 1 && parameterNames.isEmpty()) {
        parameterNames.add(part);
        regex.append("(?:/(.*))?");
        segmentRanks.append('2');
      } else if (PARAMETER.matcher(part).matches()) {
        parameterNames.add(part.substring(1, part.length() - 1));
        regex.append("/++([^/]+)");
        segmentRanks.append('1');
      } else if (LITERAL.matcher(part).matches()) {
        regex.append("/++").append(Pattern.quote(percentEncode(part)));
        segmentRanks.append('0');
      } else {
        throw malformed(path);
      }
    }
    this.pattern = Pattern.compile(regex.toString());
    this.key = route.method() + " " + route.host() + " " + regex;
    char methodRank = route.method() == null ? '2' : route.method().equals("HEAD") ? '0' : '1';
    this.rank =
        hostRank(route.host()) + (path.endsWith("*") ? '1' : '0') + segmentRanks + methodRank;
  }

  /**
   * Returns a sort key that orders exact hosts first, then wildcards from longest to shortest, then
   * routes for any host.
   */
  private static String hostRank(String host) {
    if (host == null) {
      return "c";
    }
    // Adding 1,000 gives every number four digits, so that text order equals numeric order.
    return host.startsWith("*") ? "b" + (1_000 + HOST_LENGTH_MAX - host.length()) : "a";
  }

  /** Percent-encodes the non-ASCII characters of a path segment, as clients do. */
  private static String percentEncode(String part) {
    var encoded = new StringBuilder();
    for (byte next : part.getBytes(UTF_8)) {
      encoded.append(next >= 0 ? Character.toString(next) : String.format("%%%02X", next));
    }
    return encoded.toString();
  }

  private static IllegalArgumentException malformed(String path) {
    return new IllegalArgumentException(
        "\""
            + path
            + "\" is not a valid route path: write \"/orders\", \"/orders/{id}\" to match"
            + " one segment, or \"/orders/*\" to match all subpaths");
  }

  /**
   * Reports whether the route accepts a method. A GET route also accepts HEAD (RFC 9110 §9.3.2).
   */
  boolean acceptsMethod(String method) {
    String routeMethod = route.method();
    return routeMethod == null
        || routeMethod.equals(method)
        || (method.equals("HEAD") && routeMethod.equals("GET"));
  }

  /** Returns the path parameters, still percent-encoded, or null if the request does not match. */
  Map<String, String> match(String host, String path) {
    String routeHost = route.host();
    if (routeHost != null
        && !(routeHost.startsWith("*")
            ? host.endsWith(routeHost.substring(1))
            : routeHost.equals(host))) {
      return null;
    }
    Matcher matcher = pattern.matcher(path);
    if (!matcher.matches()) {
      return null;
    }
    var params = new HashMap<String, String>();
    for (int i = 0; i < parameterNames.size(); i++) {
      params.put(parameterNames.get(i), Objects.requireNonNullElse(matcher.group(i + 1), ""));
    }
    return params;
  }
}
