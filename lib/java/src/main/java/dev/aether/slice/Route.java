package dev.aether.slice;

import dev.aether.slice.internal.BoundHandler;
import dev.aether.slice.internal.TypedBinding;
import java.net.IDN;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Answers requests from outside.
 *
 * <pre>{@code
 * Route.post("/api/orders").handler(this::placeOrder).binding(Order.class)
 * Route.get("/api/orders/{id}").handler(this::getOrder).binding(Binding.param("id"))
 * Route.get("/api/time").respond(request -> Instant.now())
 * }</pre>
 *
 * <p>In a path {@code {name}} stands for one part, and {@code /files/*} is {@code /files} with all
 * below it. The most specific route gets a request.
 *
 * @param method null for any
 * @param path begins with a slash
 * @param host null for any
 * @param timeout null for none
 * @param maxBodyBytes null for 4 MiB of JSON or text, and streams of any size
 * @param handler answers the requests
 */
public record Route(
    String method,
    String path,
    String host,
    Duration timeout,
    Long maxBodyBytes,
    Handler<Request> handler) {

  /**
   * What it returns is sent as JSON, a {@link Response} as it is, null as 204, an empty {@code
   * Optional} as 404, and a {@code CompletableFuture} when it is complete. It may block. To refuse,
   * throw an {@link HttpException}; of other exceptions the client learns only that there was one.
   *
   * @param <I> what the {@link Binding} makes of the request
   */
  @FunctionalInterface
  public interface Handler<I> {
    /** Answers one request. */
    Object handle(I input) throws Exception;
  }

  /** Begins a route for GET, which answers HEAD too. */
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

    /** Only requests to {@code shop.example}, or to all names below it: {@code *.shop.example}. */
    public Builder host(String host) {
      this.host = IDN.toASCII(host).toLowerCase(Locale.ROOT);
      return this;
    }

    /** After this time the client gets 504. */
    public Builder timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /** A larger body is refused with 413. */
    public Builder maxBodyBytes(long maxBodyBytes) {
      this.maxBodyBytes = maxBodyBytes;
      return this;
    }

    /** Adds a filter to this route alone. It runs after those of {@link HttpRouting#filter}. */
    public Builder filter(RouteFilter filter) {
      filters.add(filter);
      return this;
    }

    /** A method that takes an input, whose binding follows. */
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
   * A route that has a handler, and no binding yet.
   *
   * @param <I> the input of the handler
   */
  public static final class Unbound<I> {
    private final Builder builder;
    private final Handler<I> handler;

    private Unbound(Builder builder, Handler<I> handler) {
      this.builder = builder;
      this.handler = handler;
    }

    /** The input is the JSON of the body. What does not fit the type is refused with 400. */
    public Route binding(Class<? extends I> bodyType) {
      return binding(new TypedBinding<>(bodyType, true));
    }

    /** The input is what the binding makes of the request. */
    public Route binding(Binding<? extends I> binding) {
      return builder.complete(binding, handler);
    }
  }
}
