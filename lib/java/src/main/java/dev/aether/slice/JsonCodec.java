package dev.aether.slice;

import dev.aether.slice.internal.Json;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * Converts the values of calls, routes, maps, caches and messages to and from UTF-8 JSON. A slice
 * can use Jackson, or any other library, by overriding {@link Slice#jsonCodec()}:
 *
 * <pre>{@code
 * JsonCodec.of(
 *     mapper::writeValueAsBytes, (json, type) -> mapper.readValue(json, mapper.constructType(type)))
 * }</pre>
 *
 * @param writer the serializer, which must be thread-safe
 * @param reader the deserializer, which must be thread-safe
 */
public record JsonCodec(Writer writer, Reader reader) {
  /**
   * The built-in codec. It supports records, sealed interfaces of records and plain classes, but no
   * annotations.
   */
  public static final JsonCodec BUILT_IN = of(Json::bytes, Json::read);

  /** Serializes values to JSON. */
  @FunctionalInterface
  public interface Writer {
    /** Returns the JSON of {@code value}, which may be null. */
    byte[] write(Object value) throws Exception;
  }

  /** Deserializes values from JSON. */
  @FunctionalInterface
  public interface Reader {
    /**
     * Parses JSON as the given type. If this throws, the sender of the JSON receives the first line
     * of the exception's message.
     */
    Object read(byte[] json, Type type) throws Exception;
  }

  /** Rejects a null writer or reader. */
  public JsonCodec {
    Objects.requireNonNull(writer, "writer");
    Objects.requireNonNull(reader, "reader");
  }

  /** Creates a codec from two functions. */
  public static JsonCodec of(Writer writer, Reader reader) {
    return new JsonCodec(writer, reader);
  }
}
