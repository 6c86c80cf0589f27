package dev.aether.slice.internal;

import java.lang.reflect.Array;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Writes Java values as JSON. Fields that are null or an empty Optional are omitted. */
final class JsonWriter {
  private final StringBuilder out = new StringBuilder();
  private final Function<Object, String> formatter;

  private JsonWriter(Function<Object, String> formatter) {
    this.formatter = formatter;
  }

  static String write(Object value) {
    return write(value, item -> TextTypes.format(item));
  }

  /**
   * Writes a cache key. Entries are looked up by this text, so date and time values keep their
   * {@code toString} format.
   */
  static String writeKey(Object key) {
    return write(key, Object::toString);
  }

  private static String write(Object value, Function<Object, String> formatter) {
    var writer = new JsonWriter(formatter);
    writer.writeValue(value, 0);
    return writer.out.toString();
  }

  private void writeValue(Object value, int depth) {
    if (depth > Json.DEPTH_MAX) {
      throw new IllegalArgumentException("the value contains itself, or is nested too deeply");
    }
    if (value instanceof CharSequence || value instanceof Character) {
      writeString(value.toString());
    } else if (value == null || value instanceof Boolean) {
      out.append(value);
    } else if (value instanceof Number number) {
      writeNumber(number);
    } else if (value instanceof Optional<?> optional) {
      writeValue(optional.orElse(null), depth);
    } else if (value instanceof Map<?, ?> map) {
      writeObject(map, depth);
    } else if (value instanceof Collection<?> items) {
      writeArray(items.toArray(), depth);
    } else if (value instanceof byte[] bytes) {
      writeString(Base64.getEncoder().encodeToString(bytes));
    } else if (value.getClass().isArray()) {
      writeArray(value, depth);
    } else if (value instanceof Enum<?> constant) {
      writeString(constant.name());
    } else if (value instanceof ZonedDateTime time) {
      // Write only the offset, because JavaScript cannot parse a zone name.
      writeString(formatter.apply(time.toOffsetDateTime()));
    } else if (!(value instanceof Record) && TextTypes.PARSERS.containsKey(value.getClass())) {
      writeString(formatter.apply(value));
    } else {
      writeObject(Shape.of(value.getClass()).valuesOf(value), depth);
    }
  }

  private void writeNumber(Number number) {
    boolean isFloating = number instanceof Double || number instanceof Float;
    if (isFloating && !Double.isFinite(number.doubleValue())) {
      throw new IllegalArgumentException("JSON cannot represent the number " + number);
    }
    out.append(number);
  }

  private void writeObject(Map<?, ?> map, int depth) {
    out.append('{');
    String separator = "";
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      out.append(separator);
      writeString(formatKey(entry.getKey()));
      out.append(':');
      writeValue(entry.getValue(), depth + 1);
      separator = ",";
    }
    out.append('}');
  }

  private String formatKey(Object key) {
    if (key == null) {
      throw new IllegalArgumentException("a JSON key cannot be null");
    }
    if (key instanceof String name) {
      return name;
    }
    return key instanceof Enum<?> constant ? constant.name() : formatter.apply(key);
  }

  private void writeArray(Object array, int depth) {
    out.append('[');
    for (int i = 0; i < Array.getLength(array); i++) {
      out.append(i == 0 ? "" : ",");
      writeValue(Array.get(array, i), depth + 1);
    }
    out.append(']');
  }

  private void writeString(String text) {
    out.append('"');
    int i = 0;
    while (i < text.length()) {
      int codePoint = text.codePointAt(i);
      if (codePoint == '"' || codePoint == '\\') {
        out.append('\\').append((char) codePoint);
      } else if (codePoint < ' ' || (codePoint >= 0xd800 && codePoint <= 0xdfff)) {
        // Escape control characters and lone surrogates, which UTF-8 cannot encode. Setting
        // bit 16 and dropping the first digit pads the number to four digits.
        out.append("\\u").append(Integer.toHexString(0x10000 | codePoint), 1, 5);
      } else {
        out.appendCodePoint(codePoint);
      }
      i += Character.charCount(codePoint);
    }
    out.append('"');
  }
}
