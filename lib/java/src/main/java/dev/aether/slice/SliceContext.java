package dev.aether.slice;

/** The interface through which a slice uses the platform. */
public interface SliceContext extends Aether {
  /**
   * The identity of a slice.
   *
   * @param name the name that other slices use to call it
   * @param artifact the coordinates, as {@code groupId:artifactId:version}
   * @param digest the SHA-256 of the slice's jar
   */
  record Identity(String name, String artifact, String digest) {}

  /** Returns the identity of this slice. */
  Identity identity();

  /** Returns the slice's {@code config} from the blueprint, as a record or a {@code Map}. */
  <T> T configuration(Class<T> type);

  /**
   * Lets other slices call the methods of an interface, which must follow the rules in {@link
   * SliceInvoker}. Each call runs on a pooled thread and may block. Throw a {@link CallException}
   * to send the caller an error message. For other exceptions, the caller learns only that the
   * method failed.
   *
   * @throws IllegalArgumentException if a method has several parameters, or its name is already
   *     exported
   */
  <T> void export(Class<T> type, T implementation);

  /** Returns the slice's route registry. The blueprint must require {@code http-routing}. */
  HttpRouting http();

  /** Returns the counters and gauges that the node publishes at {@code /metrics}. */
  Metrics metrics();
}
