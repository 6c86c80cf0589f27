package dev.aether.slice;

/**
 * Makes a response of an exception; see {@link HttpRouting#mapException}.
 *
 * <pre>{@code
 * context.http().mapException(CallException.class, (failure, request) -> {
 *   if (failure.kind() != CallException.Kind.REFUSED_INPUT) throw failure;
 *   return Response.problem(409, failure.detail());
 * });
 * }</pre>
 *
 * @param <E> the exception
 */
@FunctionalInterface
public interface ExceptionMapper<E extends Exception> {
  /** What it throws is answered as if there were no mappers. */
  Response toResponse(E exception, Request request) throws Exception;
}
