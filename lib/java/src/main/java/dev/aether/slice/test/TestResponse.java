package dev.aether.slice.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.JsonCodec;
import dev.aether.slice.internal.TypedJson;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The response to a test request.
 *
 * @param status the status code
 * @param headers the header names and values, in order
 * @param body the complete body
 * @param codec the codec that parses the body as JSON
 */
public record TestResponse(
    int status, List<Map.Entry<String, String>> headers, byte[] body, JsonCodec codec) {
  /** Creates a response that uses the built-in codec. */
  public TestResponse(int status, List<Map.Entry<String, String>> headers, byte[] body) {
    this(status, headers, body, JsonCodec.BUILT_IN);
  }

  /** Returns the first header with this name, ignoring case. */
  public Optional<String> header(String name) {
    return headers.stream()
        .filter(header -> header.getKey().equalsIgnoreCase(name))
        .map(Map.Entry::getValue)
        .findFirst();
  }

  /** Returns the body as UTF-8 text. */
  public String text() {
    return new String(body, UTF_8);
  }

  /** Parses the body as JSON. */
  public <T> T json(Class<T> type) {
    return new TypedJson(codec).read(body, type);
  }
}
