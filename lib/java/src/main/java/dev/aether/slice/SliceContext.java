package dev.aether.slice;

/** Everything that the platform gives to a slice. */
public interface SliceContext extends Aether {
  /**
   * Which slice this is.
   *
   * @param name the name under which others call it
   * @param artifact {@code groupId:artifactId:version}
   * @param digest the SHA-256 of its jar
   */
  record Identity(String name, String artifact, String digest) {}

  /** Which slice this is. */
  Identity identity();

  /** The slice's {@code config} in the blueprint, as a record or as {@code Map.class}. */
  <T> T configuration(Class<T> type);

  /**
   * Lets other slices call the methods of an interface, as {@link SliceInvoker} describes them.
   * Each call runs on a thread of a pool and may block. To give the caller a reason, throw a {@link
   * CallException}; of other exceptions it learns only that the method has failed.
   *
   * @throws IllegalArgumentException when a method has several parameters, or its name is taken
   */
  <T> void export(Class<T> type, T implementation);

  /** Registers routes; the blueprint requires {@code http-routing}. */
  HttpRouting http();

  /** Counters and gauges for the node's {@code /metrics}. */
  Metrics metrics();
}
