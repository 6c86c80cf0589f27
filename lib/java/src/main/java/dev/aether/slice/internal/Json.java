package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Type;

/** Converts between JSON and Java values. Invalid input throws {@link IllegalArgumentException}. */
public final class Json {
  /** Nesting limit. Deeper values are circular or malicious, and would overflow the stack. */
  static final int DEPTH_MAX = 256;

  private Json() {}

  public static String text(Object value) {
    return JsonWriter.write(value);
  }

  public static byte[] bytes(Object value) {
    return text(value).getBytes(UTF_8);
  }

  /** Parses JSON as the given type. Empty input is read as null. */
  public static Object read(byte[] json, Type type) {
    Object tree = json.length == 0 ? null : JsonParser.parse(new String(json, UTF_8));
    return JsonBinder.STRICT.bind(tree, type, "");
  }

  public static <T> T read(byte[] json, Class<T> type) {
    return cast(type, read(json, (Type) type));
  }

  /** Converts a value to another type by serializing and deserializing it. */
  public static <T> T convert(Object value, Class<T> type) {
    return read(bytes(value), type);
  }

  /**
   * Casts a value, with a clear error for primitive types. {@link Class#cast} rejects every value
   * for such a type with a confusing message.
   */
  static <T> T cast(Class<T> type, Object value) {
    if (type.isPrimitive()) {
      throw new IllegalStateException("use a class such as Integer.class, not " + type + ".class");
    }
    return type.cast(value);
  }
}
