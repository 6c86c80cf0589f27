package dev.aether.slice;

/**
 * A program that Aether runs. The jar manifest names the class in {@code Slice-Class}. The class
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
  /** Exports methods and registers routes. No call or request arrives until this method returns. */
  void start(SliceContext context) throws Exception;

  /**
   * Releases the slice's resources. It is called after calls and requests have been drained and
   * consumers have stopped. The process then exits.
   */
  default void stop() throws Exception {}

  /**
   * Returns the codec that converts the slice's values to and from JSON. It is called once, before
   * {@link #start}.
   */
  default JsonCodec jsonCodec() {
    return JsonCodec.BUILT_IN;
  }
}
