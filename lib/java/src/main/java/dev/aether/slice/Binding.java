package dev.aether.slice;

import dev.aether.slice.internal.TypedBinding;
import java.io.IOException;

/**
 * Converts a request into the input of a route handler.
 *
 * @param <I> the input type
 */
@FunctionalInterface
public interface Binding<I> {
  /** Returns the handler's input. Throw an {@link HttpException} to reject the request. */
  I from(Request request) throws IOException;

  /** Returns a binding for the path parameter {@code {name}}. */
  static Binding<String> param(String name) {
    return request -> request.param(name);
  }

  /** Returns a binding for the path and query parameters. See {@link Request#params(Class)}. */
  static <I> Binding<I> params(Class<I> type) {
    return new TypedBinding<>(type, false);
  }
}
