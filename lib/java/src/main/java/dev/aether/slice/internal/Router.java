package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.HttpException;
import dev.aether.slice.HttpRouting;
import dev.aether.slice.Request;
import dev.aether.slice.Response;
import dev.aether.slice.Route;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The routes of a running slice, and their answers. */
public final class Router implements HttpRouting {
  private static final List<String> METHODS =
      List.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS");

  private final Consumer<List<Route>> publisher;
  private volatile List<RoutePattern> patterns = List.of();
  private boolean hasStarted;

  /** {@code publisher} takes each complete list to the node, and throws when it is refused. */
  public Router(Consumer<List<Route>> publisher) {
    this.publisher = publisher;
  }

  @Override
  public synchronized void register(Route... routes) {
    var all = new ArrayList<>(patterns);
    for (Route route : routes) {
      var added = new RoutePattern(route);
      for (RoutePattern known : all) {
        if (known.key.equals(added.key)) {
          throw new IllegalArgumentException(nameOf(route) + " is registered already");
        }
      }
      all.add(added);
    }
    all.sort(RoutePattern.PRECEDENCE);
    use(all);
  }

  @Override
  public synchronized void unregister(Route... routes) {
    List<String> keys = Stream.of(routes).map(route -> new RoutePattern(route).key).toList();
    use(patterns.stream().filter(known -> !keys.contains(known.key)).toList());
  }

  /** Publishes what was registered so far as one list, and from then on each change. */
  synchronized void publish() {
    hasStarted = true;
    if (!patterns.isEmpty()) {
      use(patterns);
    }
  }

  private void use(List<RoutePattern> changed) {
    List<RoutePattern> before = patterns;
    patterns = changed;
    try {
      if (hasStarted) {
        publisher.accept(changed.stream().map(it -> it.route).toList());
      }
    } catch (RuntimeException refused) {
      patterns = before;
      throw refused;
    }
  }

  /** Waits for the handler. It never throws: failures become responses. */
  public Response answer(HttpHead head, InputStream body) {
    String method = head.line().get(0);
    String path = head.line().get(1).split("\\?", 2)[0];
    String host = hostOf(head);
    for (RoutePattern pattern : patterns) {
      Map<String, String> params = pattern.takes(method) ? pattern.match(host, path) : null;
      if (params != null) {
        return answer(pattern.route, head, params, body);
      }
    }
    List<RoutePattern> there =
        patterns.stream().filter(it -> it.match(host, path) != null).toList();
    if (there.isEmpty()) {
      return Problem.of(404, "Nothing is registered for " + path + ".");
    }
    String allowed =
        METHODS.stream()
            .filter(each -> there.stream().anyMatch(it -> it.takes(each)))
            .collect(Collectors.joining(", "));
    return Problem.of(405, "This takes " + allowed + ".").header("Allow", allowed);
  }

  private static String hostOf(HttpHead head) {
    String host = Objects.requireNonNullElse(head.header("host"), "").toLowerCase(Locale.ROOT);
    int colon = host.lastIndexOf(':');
    String name = colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }

  private static Response answer(
      Route route, HttpHead head, Map<String, String> params, InputStream body) {
    try {
      var request = new RoutedRequest(head, params, body, route.maxBodyBytes());
      return route.timeout() == null ? run(route, request) : runInTime(route, request);
    } catch (Exception | LinkageError | AssertionError | StackOverflowError thrown) {
      Throwable failure = Threads.unwrap(thrown);
      if (failure instanceof HttpException refusal) {
        return Problem.of(refusal.status(), refusal.getMessage());
      }
      if (failure instanceof CallException own && own.source().isEmpty()) {
        return Problem.of(own.kind(), own.getMessage());
      }
      Log.failure(nameOf(route), failure);
      return Problem.of(500, "It has failed; its log says why.");
    }
  }

  private static Response runInTime(Route route, Request request) throws Exception {
    var task = new FutureTask<>(() -> run(route, request));
    Threads.METHODS.execute(task);
    try {
      return task.get(route.timeout().toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException late) {
      task.cancel(true);
      // The handler may still be reading the body, so the connection is of no further use.
      return Problem.of(504, "There was no answer in " + route.timeout().toMillis() + " ms.")
          .header("Connection", "close");
    }
  }

  private static Response run(Route route, Request request) throws Exception {
    Object result = route.handler().handle(request);
    if (result instanceof CompletionStage<?> future) {
      result = future.toCompletableFuture().get();
    }
    if (result instanceof Optional<?> optional) {
      result = optional.orElseThrow(() -> new HttpException(404, "There is no " + request.path()));
    }
    if (result instanceof Response response) {
      return response;
    }
    return result == null ? Response.status(204) : Response.status(200).json(result);
  }

  private static String nameOf(Route route) {
    return route.method() == null ? route.path() : route.method() + " " + route.path();
  }
}
