package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Type;

/** Converts between JSON and Java values. Bad input is an {@link IllegalArgumentException}. */
public final class Json {
  /** Deeper values are circular or hostile, and would overflow the stack. */
  static final int DEPTH_MAX = 256;

  private Json() {}

  public static String text(Object value) {
    return JsonWriter.write(value);
  }

  public static byte[] bytes(Object value) {
    return text(value).getBytes(UTF_8);
  }

  /** No bytes stand for null. */
  public static Object read(byte[] json, Type type) {
    Object tree = json.length == 0 ? null : JsonParser.parse(new String(json, UTF_8));
    return JsonBinder.STRICT.bind(tree, type, "");
  }

  public static <T> T read(byte[] json, Class<T> type) {
    return cast(type, read(json, (Type) type));
  }

  /** Converts a value as if it had been sent. */
  public static <T> T convert(Object value, Class<T> type) {
    return read(bytes(value), type);
  }

  /**
   * {@link Class#cast} refuses every value of a primitive type, which would be hard to understand.
   */
  static <T> T cast(Class<T> type, Object value) {
    if (type.isPrimitive()) {
      throw new IllegalStateException("use a class such as Integer.class, not " + type + ".class");
    }
    return type.cast(value);
  }
}
