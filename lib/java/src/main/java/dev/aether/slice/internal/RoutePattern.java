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

/** The path of a route, ready to match those of requests. */
final class RoutePattern {
  /** The most specific route first, as the router decides. */
  static final Comparator<RoutePattern> PRECEDENCE = Comparator.comparing(it -> it.rank);

  /** RFC 1035 §2.3.4 */
  private static final int HOST_LENGTH_MAX = 253;

  private static final Pattern PARAMETER = Pattern.compile("\\{[A-Za-z_][\\w-]*}");
  private static final Pattern LITERAL = Pattern.compile("[^*?#\\s{}]*");

  final Route route;
  final SliceRoutes owner;

  /** Equal for routes that take the same requests. */
  final String key;

  private final List<String> names = new ArrayList<>();
  private final Pattern pattern;
  private final String rank;

  RoutePattern(Route route, SliceRoutes owner) {
    this.route = route;
    this.owner = owner;
    String path = route.path();
    if (!path.startsWith("/")) {
      throw malformed(path);
    }
    String[] parts = path.substring(1).split("/", -1);
    var source = new StringBuilder();
    var kinds = new StringBuilder();
    for (int i = 0; i < parts.length; i++) {
      String part = parts[i];
      if (part.equals("*") && i == parts.length - 1 && names.isEmpty()) {
        names.add(part);
        source.append("(?:/(.*))?");
        kinds.append('2');
      } else if (PARAMETER.matcher(part).matches()) {
        names.add(part.substring(1, part.length() - 1));
        source.append("/++([^/]+)");
        kinds.append('1');
      } else if (LITERAL.matcher(part).matches()) {
        source.append("/++").append(Pattern.quote(asSent(part)));
        kinds.append('0');
      } else {
        throw malformed(path);
      }
    }
    this.pattern = Pattern.compile(source.toString());
    this.key = route.method() + " " + route.host() + " " + source;
    char method = route.method() == null ? '2' : route.method().equals("HEAD") ? '0' : '1';
    this.rank = hostRank(route.host()) + (path.endsWith("*") ? '1' : '0') + kinds + method;
  }

  /** A host, then the longest wildcard, then any. */
  private static String hostRank(String host) {
    if (host == null) {
      return "c";
    }
    return host.startsWith("*") ? "b" + (1_000 + HOST_LENGTH_MAX - host.length()) : "a";
  }

  /** Clients percent-encode what is not ASCII. */
  private static String asSent(String part) {
    var sent = new StringBuilder();
    for (byte next : part.getBytes(UTF_8)) {
      sent.append(next >= 0 ? Character.toString(next) : String.format("%%%02X", next));
    }
    return sent.toString();
  }

  private static IllegalArgumentException malformed(String path) {
    return new IllegalArgumentException(
        "\""
            + path
            + "\" is not a valid route path: write \"/orders\", \"/orders/{id}\" to match"
            + " one segment, or \"/orders/*\" to match all subpaths");
  }

  /** What answers GET answers HEAD (RFC 9110 §9.3.2). */
  boolean takes(String method) {
    String own = route.method();
    return own == null || own.equals(method) || (method.equals("HEAD") && own.equals("GET"));
  }

  /** The parameters, still encoded; null when the request is not for this route. */
  Map<String, String> match(String host, String path) {
    String own = route.host();
    if (own != null
        && !(own.startsWith("*") ? host.endsWith(own.substring(1)) : own.equals(host))) {
      return null;
    }
    Matcher matcher = pattern.matcher(path);
    if (!matcher.matches()) {
      return null;
    }
    var params = new HashMap<String, String>();
    for (int i = 0; i < names.size(); i++) {
      params.put(names.get(i), Objects.requireNonNullElse(matcher.group(i + 1), ""));
    }
    return params;
  }
}
