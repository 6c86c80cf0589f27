package dev.aether.slice.internal;

import dev.aether.slice.Binding;
import dev.aether.slice.Request;
import dev.aether.slice.Route;
import dev.aether.slice.RouteFilter;
import java.util.List;

/** A route handler with its binding and its route-specific filters. */
public record BoundHandler<I>(
    List<RouteFilter> filters, Binding<? extends I> binding, Route.Handler<I> handler)
    implements Route.Handler<Request> {

  /** Runs the filters itself, so that they still apply when another handler wraps this one. */
  @Override
  public Object handle(Request request) throws Exception {
    Route.Handler<Request> bound = incoming -> handler.handle(binding.from(incoming));
    if (filters.isEmpty()) {
      return bound.handle(request);
    }
    if (request instanceof RoutedRequest routed) {
      return routed.owner.runWithFilters(filters, bound, routed);
    }
    throw new IllegalArgumentException("a route with filters needs a request from TestPlatform");
  }
}
