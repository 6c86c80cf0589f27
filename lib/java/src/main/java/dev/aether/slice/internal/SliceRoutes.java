package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.ExceptionMapper;
import dev.aether.slice.HttpException;
import dev.aether.slice.HttpRouting;
import dev.aether.slice.Request;
import dev.aether.slice.Response;
import dev.aether.slice.Route;
import dev.aether.slice.RouteFilter;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Handles the requests to one slice's routes, applying its filters and exception mappers. */
final class SliceRoutes implements HttpRouting {
  final TypedJson json;
  private final Router router;
  private final List<RouteFilter> filters = new CopyOnWriteArrayList<>();
  private final Map<Class<?>, ExceptionMapper<Exception>> mappers = new ConcurrentHashMap<>();

  SliceRoutes(Router router, TypedJson json) {
    this.router = router;
    this.json = json;
  }

  @Override
  public void register(Route... routes) {
    for (Route route : routes) {
      if (route.handler() instanceof BoundHandler<?> bound
          && bound.binding() instanceof TypedBinding<?> binding) {
        binding.declare(nameOf(route), json);
      }
    }
    router.register(this, routes);
  }

  @Override
  public void unregister(Route... routes) {
    router.unregister(this, routes);
  }

  @Override
  public void filter(RouteFilter filter) {
    filters.add(Objects.requireNonNull(filter, "filter"));
  }

  @Override
  public <E extends Exception> void mapException(Class<E> type, ExceptionMapper<? super E> mapper) {
    Objects.requireNonNull(mapper, "mapper");
    ExceptionMapper<Exception> untypedMapper =
        (exception, request) -> mapper.toResponse(type.cast(exception), request);
    if (mappers.putIfAbsent(type, untypedMapper) != null) {
      throw new IllegalArgumentException(type.getName() + " already has a mapper");
    }
  }

  /** Handles a request. Failures become error responses, so this never throws. */
  Response handle(Route route, HttpHead head, Map<String, String> params, InputStream body) {
    var request = new RoutedRequest(this, route, head, params, body);
    if (route.timeout() == null) {
      return runWithFilters(filters, route.handler(), request);
    }
    var task = new FutureTask<>(() -> runWithFilters(filters, route.handler(), request));
    Threads.start("aether-handler", task);
    try {
      return task.get(route.timeout().toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException timeout) {
      request.isAbandoned = true;
      if (body instanceof HttpBody unread && !unread.isAtEnd()) {
        // Interrupting a virtual thread that reads from a socket closes the socket.
        unread.afterResponse = () -> task.cancel(true);
      } else {
        task.cancel(true);
      }
      // The handler may still be reading the body, so the connection cannot be reused.
      return Problem.of(504, "The request timed out after " + route.timeout().toMillis() + " ms.")
          .header("Connection", "close");
    } catch (InterruptedException | ExecutionException failure) {
      return defaultErrorResponse(Threads.unwrap(failure), request);
    }
  }

  /**
   * Runs the call for a URL that the blueprint maps to a method. The filters see the client's
   * request, whose method, target and route are in the header {@code Aether-Route}.
   */
  Response handleMapped(HttpHead head, InputStream body, Route.Handler<Request> call) {
    String header = head.header("aether-route");
    List<String> line = header == null ? head.line() : List.of(header.split(" ", 3));
    String[] segments = line.get(1).split("\\?", 2)[0].split("/", -1);
    String path = header == null ? line.get(1) : line.get(2);
    String[] names = path.split("/");
    var params = new HashMap<String, String>();
    for (int i = 0; i < names.length; i++) {
      if (names[i].startsWith("{")) {
        params.put(names[i].substring(1, names[i].length() - 1), segments[i]);
      }
    }
    var route = new Route(line.get(0), path, null, null, null, call);
    return handle(route, new HttpHead(line, head.headers()), params, body);
  }

  /** Runs a handler inside the given filters. The first filter is the outermost. */
  Response runWithFilters(
      List<RouteFilter> remainingFilters, Route.Handler<Request> handler, RoutedRequest request) {
    if (remainingFilters.isEmpty()) {
      return runMappingExceptions(() -> run(handler, request), request);
    }
    List<RouteFilter> snapshot = List.copyOf(remainingFilters);
    RouteFilter.Chain rest =
        attributes -> {
          request.addAttributes(attributes);
          return runWithFilters(snapshot.subList(1, snapshot.size()), handler, request);
        };
    return runMappingExceptions(() -> snapshot.get(0).filter(request, rest), request);
  }

  private static Response run(Route.Handler<Request> handler, RoutedRequest request)
      throws Exception {
    request.checkPath();
    Object result = handler.handle(request);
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

  /** Runs a filter or handler, and converts its exception to a response. */
  private Response runMappingExceptions(Callable<Response> step, RoutedRequest request) {
    Throwable failure;
    try {
      return encode(step.call());
    } catch (Exception | LinkageError | AssertionError | StackOverflowError thrown) {
      failure = Threads.unwrap(thrown);
    }
    try {
      ExceptionMapper<Exception> mapper = findMapper(failure);
      return mapper == null
          ? defaultErrorResponse(failure, request)
          : encode(mapper.toResponse((Exception) failure, request));
    } catch (Exception | LinkageError | AssertionError | StackOverflowError thrown) {
      return defaultErrorResponse(Threads.unwrap(thrown), request);
    }
  }

  /**
   * Serializes a response's JSON body. A value that cannot be serialized is a bug in the slice, so
   * the exception is wrapped to keep a mapper for {@link IllegalArgumentException} from treating it
   * as bad input.
   */
  private Response encode(Response response) {
    Objects.requireNonNull(response, "a filter or exception mapper has returned null");
    try {
      return response.encoded(json.codec());
    } catch (IllegalArgumentException cause) {
      throw new IllegalStateException("the result cannot be written: " + cause.getMessage(), cause);
    }
  }

  /**
   * Returns the mapper for the nearest superclass of an exception, or null if there is none. An
   * exception that is meant for the client matches only a mapper for its exact class.
   */
  private ExceptionMapper<Exception> findMapper(Throwable failure) {
    boolean isForClient = failure instanceof HttpException || isOwnCallException(failure);
    Class<?> type = failure.getClass();
    while (!isForClient && type != Object.class && !mappers.containsKey(type)) {
      type = type.getSuperclass();
    }
    return mappers.get(type);
  }

  private static Response defaultErrorResponse(Throwable failure, RoutedRequest request) {
    if (failure instanceof HttpException refusal) {
      return Problem.of(refusal.status(), refusal.getMessage());
    }
    if (isOwnCallException(failure)) {
      return Problem.of(((CallException) failure).kind(), failure.getMessage());
    }
    if (!request.isAbandoned) {
      Log.failure(nameOf(request.route), failure);
    }
    return Problem.of(500, "The request failed; see the application log for details.");
  }

  /** Reports whether the handler itself threw a {@link CallException}, and not a nested call. */
  private static boolean isOwnCallException(Throwable failure) {
    return failure instanceof CallException callException && callException.source().isEmpty();
  }

  static String nameOf(Route route) {
    return route.method() == null ? route.path() : route.method() + " " + route.path();
  }
}
