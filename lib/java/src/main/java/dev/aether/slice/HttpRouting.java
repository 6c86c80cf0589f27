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
}
