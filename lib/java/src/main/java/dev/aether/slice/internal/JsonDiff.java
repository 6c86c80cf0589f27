package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/** Compares the JSON of a value with the JSON of its copy, for classes without {@code equals}. */
final class JsonDiff {
  private JsonDiff() {}

  /** Describes the first field that differs, or returns null if there is no difference. */
  static String first(byte[] original, byte[] copy) {
    return Arrays.equals(original, copy)
        ? null
        : first(parseNormalized(original), parseNormalized(copy), "");
  }

  private static String first(Object original, Object copy, String path) {
    if (Objects.equals(original, copy)) {
      return null;
    }
    if (original instanceof Map<?, ?> originalFields && copy instanceof Map<?, ?> copyFields) {
      var names = new TreeSet<Object>(originalFields.keySet());
      names.addAll(copyFields.keySet());
      for (Object name : names) {
        String difference =
            first(originalFields.get(name), copyFields.get(name), JsonBinder.childPath(path, name));
        if (difference != null) {
          return difference;
        }
      }
    }
    return (path.isEmpty() ? "it" : path) + (copy == null ? " would be lost" : " would change");
  }

  private static Object parseNormalized(byte[] json) {
    return normalize(JsonParser.parse(new String(json, UTF_8)));
  }

  /**
   * Normalizes a JSON tree for comparison. Number formatting is ignored, and so is item order,
   * because an array may represent a set.
   */
  private static Object normalize(Object tree) {
    if (tree instanceof Number number) {
      return new BigDecimal(number.toString()).stripTrailingZeros();
    }
    if (tree instanceof List<?> items) {
      var counts = new HashMap<Object, Integer>();
      items.forEach(item -> counts.merge(normalize(item), 1, Integer::sum));
      return counts.entrySet();
    }
    if (tree instanceof Map<?, ?> fields) {
      var normalized = new HashMap<Object, Object>();
      // Unlike put, compute drops null values, so a null field equals a missing field.
      fields.forEach((name, value) -> normalized.compute(name, (key, absent) -> normalize(value)));
      return normalized;
    }
    return tree;
  }
}
