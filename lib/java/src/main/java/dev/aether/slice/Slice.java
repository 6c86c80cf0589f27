package dev.aether.slice;

/**
 * A program that Aether runs. The manifest of its jar names the class as {@code Slice-Class}; it
 * needs a constructor without parameters.
 *
 * <pre>{@code
 * public class Greeter implements Slice {
 *   public void start(SliceContext context) {
 *     context.http().register(Route.get("/hello/{name}").respond(r -> "hello " + r.param("name")));
 *   }
 * }
 * }</pre>
 */
public interface Slice {
  /** Exports methods and registers routes. No call or request arrives before this has returned. */
  void start(SliceContext context) throws Exception;

  /**
   * Called when calls and requests are answered and consumers have ended. The process then ends.
   */
  default void stop() throws Exception {}

  /** Converts all values of the slice to and from JSON. It is asked for once, before the start. */
  default JsonCodec jsonCodec() {
    return JsonCodec.BUILT_IN;
  }
}
