package dev.aether.slice.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.JsonCodec;
import dev.aether.slice.internal.TypedJson;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The answer to a request of a test.
 *
 * @param status its status code
 * @param headers names and values, in their order
 * @param body all its bytes
 * @param codec reads its JSON
 */
public record TestResponse(
    int status, List<Map.Entry<String, String>> headers, byte[] body, JsonCodec codec) {
  /** One whose JSON the library reads itself. */
  public TestResponse(int status, List<Map.Entry<String, String>> headers, byte[] body) {
    this(status, headers, body, JsonCodec.BUILT_IN);
  }

  /** The first header of this name, in any letter case. */
  public Optional<String> header(String name) {
    return headers.stream()
        .filter(header -> header.getKey().equalsIgnoreCase(name))
        .map(Map.Entry::getValue)
        .findFirst();
  }

  /** The body as UTF-8. */
  public String text() {
    return new String(body, UTF_8);
  }

  /** The JSON of the body. */
  public <T> T json(Class<T> type) {
    return new TypedJson(codec).read(body, type);
  }
}
