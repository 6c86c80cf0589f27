package dev.aether.slice;

/**
 * Runs around the handler of a route, before its body is read: for authentication, logging, or
 * headers on every response.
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
  /** The filters after this one, and the handler. */
  @FunctionalInterface
  interface Chain {
    /**
     * Waits for their response. Their exceptions have become responses too.
     *
     * @param attributes what they find with {@link Request#attribute(Class)}
     */
    Response proceed(Object... attributes);
  }

  /** Answers by itself, throws, or returns what it makes of the chain's response. It may block. */
  Response filter(Request request, Chain chain) throws Exception;
}
