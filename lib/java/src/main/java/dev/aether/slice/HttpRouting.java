package dev.aether.slice;

/**
 * The HTTP routes of this instance. A request goes only to instances that have registered its
 * route, and a route ends with the last instance that has it.
 */
public interface HttpRouting {
  /**
   * Routes requests to this slice. Routes registered during {@link Slice#start} take effect when
   * that method returns, and the slice fails to start if another slice already has them. After
   * startup, this method blocks until the routes have taken effect.
   *
   * @throws CallException if the node rejects the routes
   */
  void register(Route... routes);

  /** Removes routes, which are matched by method, host and path. */
  void unregister(Route... routes);

  /**
   * Adds a filter to all current and future routes of the slice, including those that its blueprint
   * maps to exported methods. Calls from other slices are not filtered. Filters run in the order in
   * which they were added, and before the filters of an individual route.
   */
  void filter(RouteFilter filter);

  /**
   * Sets the response for exceptions of this type from the slice's handlers, bindings and filters.
   * The mapper of the nearest superclass applies. An {@link HttpException}, or a {@link
   * CallException} that the slice created itself, already describes a response, so only a mapper
   * for its exact class applies.
   *
   * @throws IllegalArgumentException if the type already has a mapper
   */
  <E extends Exception> void mapException(Class<E> type, ExceptionMapper<? super E> mapper);
}
