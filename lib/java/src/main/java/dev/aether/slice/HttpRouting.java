package dev.aether.slice;

/** The routes of a slice. All its instances should have the same ones. */
public interface HttpRouting {
  /**
   * Routes requests to this slice. Those of {@link Slice#start} count from when it has returned,
   * and the slice does not start if another one has them. Later this returns when they count.
   *
   * @throws CallException when the node refuses them
   */
  void register(Route... routes);

  /** Takes routes back, by their method, host and path. */
  void unregister(Route... routes);

  /**
   * Adds a filter to all routes of the slice, whenever they are registered. Filters run in the
   * order in which they were added, and before those of a single route.
   */
  void filter(RouteFilter filter);

  /**
   * Decides the response when a handler, binding or filter of the slice throws this type. The
   * mapper of the nearest superclass is taken. An {@link HttpException} and a {@link CallException}
   * of the slice's own are answers already, and reach only a mapper for exactly their class.
   *
   * @throws IllegalArgumentException when the type has a mapper already
   */
  <E extends Exception> void mapException(Class<E> type, ExceptionMapper<? super E> mapper);
}
