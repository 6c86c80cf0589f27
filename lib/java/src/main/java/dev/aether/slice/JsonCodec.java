package dev.aether.slice;

import dev.aether.slice.internal.Json;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * Converts the values of calls, routes, maps, caches and messages to and from JSON in UTF-8. A
 * slice chooses Jackson, or any other library, with {@link Slice#jsonCodec()}:
 *
 * <pre>{@code
 * JsonCodec.of(
 *     mapper::writeValueAsBytes, (json, type) -> mapper.readValue(json, mapper.constructType(type)))
 * }</pre>
 *
 * @param writer is called by many threads at once
 * @param reader is called by many threads at once
 */
public record JsonCodec(Writer writer, Reader reader) {
  /** The library's own, for records and plain classes, without annotations and subtypes. */
  public static final JsonCodec BUILT_IN = of(Json::bytes, Json::read);

  /** Makes JSON of a value. */
  @FunctionalInterface
  public interface Writer {
    /** {@code value} may be null. */
    byte[] write(Object value) throws Exception;
  }

  /** Makes a value of JSON. */
  @FunctionalInterface
  public interface Reader {
    /** Whoever has sent the JSON gets the first line of an exception's message. */
    Object read(byte[] json, Type type) throws Exception;
  }

  /** Refuses null. */
  public JsonCodec {
    Objects.requireNonNull(writer, "writer");
    Objects.requireNonNull(reader, "reader");
  }

  /** A codec of two functions. */
  public static JsonCodec of(Writer writer, Reader reader) {
    return new JsonCodec(writer, reader);
  }
}
