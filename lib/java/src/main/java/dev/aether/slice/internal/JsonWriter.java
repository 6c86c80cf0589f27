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
  private final Function<Object, String> textOf;

  private JsonWriter(Function<Object, String> textOf) {
    this.textOf = textOf;
  }

  static String write(Object value) {
    return write(value, it -> TextTypes.format(it));
  }

  /**
   * Writes a cache key. Entries are looked up by this text, so date and time values keep their
   * {@code toString} format.
   */
  static String writeKey(Object key) {
    return write(key, Object::toString);
  }

  private static String write(Object value, Function<Object, String> textOf) {
    var writer = new JsonWriter(textOf);
    writer.value(value, 0);
    return writer.out.toString();
  }

  private void value(Object value, int depth) {
    if (depth > Json.DEPTH_MAX) {
      throw new IllegalArgumentException("the value contains itself, or is nested too deeply");
    }
    if (value instanceof CharSequence || value instanceof Character) {
      string(value.toString());
    } else if (value == null || value instanceof Boolean) {
      out.append(value);
    } else if (value instanceof Number number) {
      number(number);
    } else if (value instanceof Optional<?> optional) {
      value(optional.orElse(null), depth);
    } else if (value instanceof Map<?, ?> map) {
      object(map, depth);
    } else if (value instanceof Collection<?> items) {
      array(items.toArray(), depth);
    } else if (value instanceof byte[] bytes) {
      string(Base64.getEncoder().encodeToString(bytes));
    } else if (value.getClass().isArray()) {
      array(value, depth);
    } else if (value instanceof Enum<?> constant) {
      string(constant.name());
    } else if (value instanceof ZonedDateTime time) {
      // Write only the offset, because JavaScript cannot parse a zone name.
      string(textOf.apply(time.toOffsetDateTime()));
    } else if (!(value instanceof Record) && TextTypes.PARSERS.containsKey(value.getClass())) {
      string(textOf.apply(value));
    } else {
      object(Shape.of(value.getClass()).valuesOf(value), depth);
    }
  }

  private void number(Number number) {
    boolean isFloating = number instanceof Double || number instanceof Float;
    if (isFloating && !Double.isFinite(number.doubleValue())) {
      throw new IllegalArgumentException("JSON cannot represent the number " + number);
    }
    out.append(number);
  }

  private void object(Map<?, ?> map, int depth) {
    out.append('{');
    String separator = "";
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      out.append(separator);
      string(nameOf(entry.getKey()));
      out.append(':');
      value(entry.getValue(), depth + 1);
      separator = ",";
    }
    out.append('}');
  }

  private String nameOf(Object key) {
    if (key == null) {
      throw new IllegalArgumentException("a JSON key cannot be null");
    }
    if (key instanceof String name) {
      return name;
    }
    return key instanceof Enum<?> constant ? constant.name() : textOf.apply(key);
  }

  private void array(Object array, int depth) {
    out.append('[');
    for (int i = 0; i < Array.getLength(array); i++) {
      out.append(i == 0 ? "" : ",");
      value(Array.get(array, i), depth + 1);
    }
    out.append(']');
  }

  private void string(String text) {
    out.append('"');
    int i = 0;
    while (i < text.length()) {
      int point = text.codePointAt(i);
      if (point == '"' || point == '\\') {
        out.append('\\').append((char) point);
      } else if (point < ' ' || (point >= 0xd800 && point <= 0xdfff)) {
        // Escape control characters and lone surrogates, which UTF-8 cannot encode.
        out.append("\\u").append(Integer.toHexString(0x10000 | point), 1, 5);
      } else {
        out.appendCodePoint(point);
      }
      i += Character.charCount(point);
    }
    out.append('"');
  }
}
