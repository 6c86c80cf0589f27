package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CallException;
import dev.aether.slice.JsonCodec;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * The values of an application, through the codec that it has chosen. A type or value that does not
 * fit is an {@link IllegalArgumentException}. The library's own messages use {@link Json}.
 */
public record TypedJson(JsonCodec codec) {
  public static final TypedJson BUILT_IN = new TypedJson(JsonCodec.BUILT_IN);

  boolean isBuiltIn() {
    return codec == JsonCodec.BUILT_IN;
  }

  /** Refuses a type that cannot be read. Another codec is asked only when there is a value. */
  void declareRead(String user, Type type) {
    if (isBuiltIn()) {
      TypeCheck.require(user, type, TypeCheck.Use.READ);
    }
  }

  /** Refuses a type of which no value can be written. */
  void declareWritten(String user, Type type) {
    if (isBuiltIn()) {
      TypeCheck.require(user, type, TypeCheck.Use.WRITTEN);
    }
  }

  /** Refuses a type that cannot be read, and warns of one that may come back changed. */
  void declareStored(String user, Class<?> type) {
    Json.cast(type, null);
    if (isBuiltIn()) {
      TypeCheck.require(user, type, TypeCheck.Use.STORED);
    }
  }

  public byte[] write(Object value) {
    try {
      return codec.writer().write(value);
    } catch (Exception failure) {
      throw refusal(failure);
    }
  }

  /** No bytes stand for null. */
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

  /** The same, with messages that begin with {@code path}. */
  <T> T read(String json, Class<T> type, String path) {
    if (isBuiltIn()) {
      return Json.cast(type, JsonBinder.STRICT.bind(JsonParser.parse(json), type, path));
    }
    try {
      return read(json.getBytes(UTF_8), type);
    } catch (IllegalArgumentException unfit) {
      throw new IllegalArgumentException(path + ": " + unfit.getMessage(), unfit);
    }
  }

  /** The JSON of a value, after it was read back: no store may confirm what it cannot return. */
  byte[] storable(String source, Object value, Class<?> type) {
    byte[] json = write(value);
    String difference;
    try {
      Object back = read(json, type);
      // Jackson also writes what getters compute, which may differ between equal values.
      boolean isEqual = !isBuiltIn() && Objects.equals(value, back);
      difference = isEqual ? null : JsonDiff.first(json, write(back));
    } catch (IllegalArgumentException unreadable) {
      difference = unreadable.getMessage();
    }
    if (difference != null) {
      throw new IllegalArgumentException(
          source + ": the value would not come back as " + type.getName() + ": " + difference);
    }
    return json;
  }

  /** Reads what somebody else may have written, with another type. */
  <T> T stored(String source, byte[] json, Class<T> type) {
    try {
      return read(json, type);
    } catch (IllegalArgumentException unfit) {
      String reason = "a value does not fit " + type.getSimpleName() + ": " + unfit.getMessage();
      throw new CallException(CallException.Kind.FAILED, source, reason);
    }
  }

  /** Jackson's messages go on with a piece of the input. */
  private static IllegalArgumentException refusal(Exception failure) {
    String message = failure.getMessage() == null ? failure.toString() : failure.getMessage();
    return new IllegalArgumentException(message.lines().findFirst().orElse(""), failure);
  }
}
