package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CallException;
import dev.aether.slice.JsonCodec;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * Converts application values with the application's codec. An unsupported type or value throws
 * {@link IllegalArgumentException}. The library's own messages use {@link Json} instead.
 */
public record TypedJson(JsonCodec codec) {
  public static final TypedJson BUILT_IN = new TypedJson(JsonCodec.BUILT_IN);

  boolean isBuiltIn() {
    return codec == JsonCodec.BUILT_IN;
  }

  /**
   * Rejects a type that the built-in codec cannot read. A custom codec cannot be checked in
   * advance.
   */
  void declareRead(String source, Type type) {
    if (isBuiltIn()) {
      TypeCheck.require(source, type, TypeCheck.Use.READ);
    }
  }

  /** Rejects a type that the built-in codec cannot write. */
  void declareWritten(String source, Type type) {
    if (isBuiltIn()) {
      TypeCheck.require(source, type, TypeCheck.Use.WRITTEN);
    }
  }

  /** Rejects a type that cannot be read, and warns if its values may change in a round trip. */
  void declareStored(String source, Class<?> type) {
    // The cast throws if the type is primitive.
    Json.cast(type, null);
    if (isBuiltIn()) {
      TypeCheck.require(source, type, TypeCheck.Use.STORED);
    }
  }

  public byte[] write(Object value) {
    try {
      return codec.writer().write(value);
    } catch (Exception failure) {
      throw refusal(failure);
    }
  }

  /** Parses JSON as the given type. Empty input is read as null. */
  Object read(byte[] json, Type type) {
    if (isBuiltIn()) {
      return Json.read(json, type);
    }
    if (type == void.class || type == Void.class) {
      return null;
    }
    try {
      return codec.reader().read(json.length == 0 ? Json.bytes(null) : json, type);
    } catch (Exception failure) {
      throw refusal(failure);
    }
  }

  public <T> T read(byte[] json, Class<T> type) {
    return Json.cast(type, read(json, (Type) type));
  }

  /** Parses JSON as the given type, and prefixes error messages with {@code path}. */
  <T> T read(String json, Class<T> type, String path) {
    if (isBuiltIn()) {
      return Json.cast(type, JsonBinder.STRICT.bind(JsonParser.parse(json), type, path));
    }
    try {
      return read(json.getBytes(UTF_8), type);
    } catch (IllegalArgumentException cause) {
      throw new IllegalArgumentException(path + ": " + cause.getMessage(), cause);
    }
  }

  /**
   * Serializes a value, and verifies that it survives a round trip. A store must not accept a value
   * that it cannot return.
   */
  byte[] writeVerified(String source, Object value, Class<?> type) {
    byte[] json = write(value);
    String difference;
    try {
      Object copy = read(json, type);
      // Jackson also writes computed getter values, which may differ between equal objects.
      boolean isEqual = !isBuiltIn() && Objects.equals(value, copy);
      difference = isEqual ? null : JsonDiff.first(json, write(copy));
    } catch (IllegalArgumentException failure) {
      difference = failure.getMessage();
    }
    if (difference != null) {
      throw new IllegalArgumentException(
          source + ": the value would not come back as " + type.getName() + ": " + difference);
    }
    return json;
  }

  /** Parses a stored value, which another program may have written with a different type. */
  <T> T readStored(String source, byte[] json, Class<T> type) {
    try {
      return read(json, type);
    } catch (IllegalArgumentException cause) {
      String reason = "a value does not fit " + type.getSimpleName() + ": " + cause.getMessage();
      throw new CallException(CallException.Kind.FAILED, source, reason);
    }
  }

  /**
   * Wraps a codec error, keeping only the first line of its message. Jackson's further lines quote
   * the input.
   */
  private static IllegalArgumentException refusal(Exception failure) {
    String message = failure.getMessage() == null ? failure.toString() : failure.getMessage();
    return new IllegalArgumentException(message.lines().findFirst().orElse(""), failure);
  }
}
