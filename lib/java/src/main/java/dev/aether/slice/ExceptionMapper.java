package dev.aether.slice;

/**
 * Converts an exception into a response. See {@link HttpRouting#mapException}.
 *
 * <pre>{@code
 * context.http().mapException(CallException.class, (failure, request) -> {
 *   if (failure.kind() != CallException.Kind.REFUSED_INPUT) throw failure;
 *   return Response.problem(409, failure.detail());
 * });
 * }</pre>
 *
 * @param <E> the exception type
 */
@FunctionalInterface
public interface ExceptionMapper<E extends Exception> {
  /** Returns the response. An exception thrown here is handled as if there were no mappers. */
  Response toResponse(E exception, Request request) throws Exception;
}
