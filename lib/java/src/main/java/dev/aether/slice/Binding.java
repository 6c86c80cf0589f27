package dev.aether.slice;

import dev.aether.slice.internal.TypedBinding;
import java.io.IOException;

/**
 * Makes the input of a handler from a request.
 *
 * @param <I> the input
 */
@FunctionalInterface
public interface Binding<I> {
  /** Throws an {@link HttpException} to refuse the request. */
  I from(Request request) throws IOException;

  /** The part {@code {name}} of the path. */
  static Binding<String> param(String name) {
    return request -> request.param(name);
  }

  /** See {@link Request#params(Class)}. */
  static <I> Binding<I> params(Class<I> type) {
    return new TypedBinding<>(type, false);
  }
}
