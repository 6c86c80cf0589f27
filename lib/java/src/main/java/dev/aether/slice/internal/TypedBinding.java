package dev.aether.slice.internal;

import dev.aether.slice.Binding;
import dev.aether.slice.Request;
import java.io.IOException;

/**
 * Binds the body, or the path and query parameters, to a type. The type is checked when the route
 * is registered.
 */
public record TypedBinding<I>(Class<I> type, boolean isBody) implements Binding<I> {
  @Override
  public I from(Request request) throws IOException {
    return isBody ? request.json(type) : request.params(type);
  }

  void declare(String route, TypedJson json) {
    // The cast throws if the type is primitive.
    Json.cast(type, null);
    (isBody ? json : TypedJson.BUILT_IN).declareRead(route, type);
  }
}
