package dev.aether.slice;

/**
 * A filter that wraps a route handler, and runs before the request body is read. Use filters for
 * authentication, logging, or adding headers to every response.
 *
 * <pre>{@code
 * context.http().filter((request, chain) -> {
 *   User user = request.header("Authorization").flatMap(users::find)
 *       .orElseThrow(() -> new HttpException(401, "sign in first"));
 *   return chain.proceed(user).header("Cache-Control", "no-store");
 * });
 * }</pre>
 */
@FunctionalInterface
public interface RouteFilter {
  /** The remaining filters and the handler. */
  @FunctionalInterface
  interface Chain {
    /**
     * Runs the rest of the chain, and returns its response. Exceptions in the chain are converted
     * to responses.
     *
     * @param attributes values that the chain can read with {@link Request#attribute(Class)}
     */
    Response proceed(Object... attributes);
  }

  /**
   * Handles a request, and may block. A filter can return its own response, throw, or call the
   * chain and return its response, optionally modified.
   */
  Response filter(Request request, Chain chain) throws Exception;
}
