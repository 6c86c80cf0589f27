package dev.aether.slice;

import dev.aether.slice.internal.BoundHandler;
import dev.aether.slice.internal.TypedBinding;
import java.net.IDN;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * An HTTP route, which handles requests from external clients.
 *
 * <pre>{@code
 * Route.post("/api/orders").handler(this::placeOrder).binding(Order.class)
 * Route.get("/api/orders/{id}").handler(this::getOrder).binding(Binding.param("id"))
 * Route.get("/api/time").respond(request -> Instant.now())
 * }</pre>
 *
 * <p>In a path, {@code {name}} matches one segment, and {@code /files/*} matches {@code /files} and
 * everything below it. A request goes to the most specific route.
 *
 * @param method the HTTP method, or null for any method
 * @param path the path pattern, which begins with a slash
 * @param host the host name, or null for any host
 * @param timeout the time limit, or null for none
 * @param maxBodyBytes the body size limit; if null, JSON and text are limited to 4 MiB, and streams
 *     are unlimited
 * @param handler the request handler
 */
public record Route(
    String method,
    String path,
    String host,
    Duration timeout,
    Long maxBodyBytes,
    Handler<Request> handler) {

  /**
   * Handles the requests to a route, and may block. Its result is sent as JSON, with these
   * exceptions: a {@link Response} is sent unchanged, null becomes 204, an empty {@code Optional}
   * becomes 404, and a {@code CompletableFuture} is awaited first. Throw an {@link HttpException}
   * to reject a request. Other exceptions produce a generic error response.
   *
   * @param <I> the input type, which the {@link Binding} creates from the request
   */
  @FunctionalInterface
  public interface Handler<I> {
    /** Handles one request. */
    Object handle(I input) throws Exception;
  }

  /** Begins a route for GET, which also handles HEAD. */
  public static Builder get(String path) {
    return new Builder("GET", path);
  }

  /** Begins a route for POST. */
  public static Builder post(String path) {
    return new Builder("POST", path);
  }

  /** Begins a route for PUT. */
  public static Builder put(String path) {
    return new Builder("PUT", path);
  }

  /** Begins a route for PATCH. */
  public static Builder patch(String path) {
    return new Builder("PATCH", path);
  }

  /** Begins a route for DELETE. */
  public static Builder delete(String path) {
    return new Builder("DELETE", path);
  }

  /** Begins a route for HEAD. */
  public static Builder head(String path) {
    return new Builder("HEAD", path);
  }

  /** Begins a route for OPTIONS. */
  public static Builder options(String path) {
    return new Builder("OPTIONS", path);
  }

  /** Begins a route for any method. */
  public static Builder all(String path) {
    return new Builder(null, path);
  }

  /** A route that has no handler yet. */
  public static final class Builder {
    private final String method;
    private final String path;
    private String host;
    private Duration timeout;
    private Long maxBodyBytes;
    private final List<RouteFilter> filters = new ArrayList<>();

    private Builder(String method, String path) {
      this.method = method;
      this.path = path;
    }

    /**
     * Restricts the route to one host, such as {@code shop.example}, or to all of its subdomains,
     * such as {@code *.shop.example}.
     */
    public Builder host(String host) {
      this.host = IDN.toASCII(host).toLowerCase(Locale.ROOT);
      return this;
    }

    /** Sets the time after which the client receives status 504. */
    public Builder timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /** Sets the body size limit. A larger body is rejected with status 413. */
    public Builder maxBodyBytes(long maxBodyBytes) {
      this.maxBodyBytes = maxBodyBytes;
      return this;
    }

    /**
     * Adds a filter to this route only. It runs after the filters added with {@link
     * HttpRouting#filter}.
     */
    public Builder filter(RouteFilter filter) {
      filters.add(filter);
      return this;
    }

    /** Sets a handler that takes a typed input. Complete the route by choosing a binding. */
    public <I> Unbound<I> handler(Handler<I> handler) {
      return new Unbound<>(this, handler);
    }

    /** Completes the route with a handler that takes the request itself. */
    public Route respond(Handler<Request> handler) {
      return complete(request -> request, handler);
    }

    private <I> Route complete(Binding<? extends I> binding, Handler<I> handler) {
      var bound = new BoundHandler<>(List.copyOf(filters), binding, handler);
      return new Route(method, path, host, timeout, maxBodyBytes, bound);
    }
  }

  /**
   * A route that has a handler, but no binding yet.
   *
   * @param <I> the handler's input type
   */
  public static final class Unbound<I> {
    private final Builder builder;
    private final Handler<I> handler;

    private Unbound(Builder builder, Handler<I> handler) {
      this.builder = builder;
      this.handler = handler;
    }

    /**
     * Completes the route with the JSON body as the handler's input. A body that does not match the
     * type is rejected with status 400.
     */
    public Route binding(Class<? extends I> bodyType) {
      return binding(new TypedBinding<>(bodyType, true));
    }

    /** Completes the route with a binding that converts the request into the handler's input. */
    public Route binding(Binding<? extends I> binding) {
      return builder.complete(binding, handler);
    }
  }
}
