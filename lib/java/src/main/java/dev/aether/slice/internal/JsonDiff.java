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
    return Arrays.equals(original, copy) ? null : first(treeOf(original), treeOf(copy), "");
  }

  private static String first(Object original, Object copy, String path) {
    if (Objects.equals(original, copy)) {
      return null;
    }
    if (original instanceof Map<?, ?> these && copy instanceof Map<?, ?> those) {
      var names = new TreeSet<Object>(these.keySet());
      names.addAll(those.keySet());
      for (Object name : names) {
        String found = first(these.get(name), those.get(name), JsonBinder.below(path, name));
        if (found != null) {
          return found;
        }
      }
    }
    return (path.isEmpty() ? "it" : path) + (copy == null ? " would be lost" : " would change");
  }

  private static Object treeOf(byte[] json) {
    return comparable(JsonParser.parse(new String(json, UTF_8)));
  }

  /**
   * Normalizes a JSON tree for comparison. Number formatting is ignored, and so is item order,
   * because an array may represent a set.
   */
  private static Object comparable(Object tree) {
    if (tree instanceof Number number) {
      return new BigDecimal(number.toString()).stripTrailingZeros();
    }
    if (tree instanceof List<?> items) {
      var counts = new HashMap<Object, Integer>();
      items.forEach(item -> counts.merge(comparable(item), 1, Integer::sum));
      return counts.entrySet();
    }
    if (tree instanceof Map<?, ?> fields) {
      var present = new HashMap<Object, Object>();
      fields.forEach((name, value) -> present.compute(name, (it, none) -> comparable(value)));
      return present;
    }
    return tree;
  }
}
