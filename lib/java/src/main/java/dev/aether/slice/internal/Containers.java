package dev.aether.slice.internal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** Creates the collections and maps that JSON is deserialized into. */
final class Containers {
  private static final List<Class<?>> IMPLEMENTATIONS =
      List.of(
          ArrayList.class,
          LinkedHashSet.class,
          TreeSet.class,
          EnumSet.class,
          LinkedHashMap.class,
          TreeMap.class,
          EnumMap.class);

  private Containers() {}

  /** Returns the implementation of a declared collection or map type, or null if unsupported. */
  static Class<?> classFor(Class<?> declared) {
    for (Class<?> implementation : IMPLEMENTATIONS) {
      if (declared.isAssignableFrom(implementation)) {
        return implementation;
      }
    }
    return null;
  }

  /** Reports whether the class sorts its items or keys, and so does not accept null. */
  static boolean isSorted(Class<?> implementation) {
    return implementation != ArrayList.class
        && implementation != LinkedHashSet.class
        && implementation != LinkedHashMap.class;
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  static Collection<Object> createCollection(
      Class<?> implementation, Class itemType, List<Object> items) {
    if (implementation == EnumSet.class) {
      Collection<Object> set = EnumSet.noneOf(itemType);
      set.addAll(items);
      return set;
    }
    if (implementation == TreeSet.class) {
      return new TreeSet<>(items);
    }
    return implementation == LinkedHashSet.class ? new LinkedHashSet<>(items) : items;
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  static Map<Object, Object> createMap(Class<?> implementation, Class keyType) {
    if (implementation == EnumMap.class) {
      return new EnumMap(keyType);
    }
    return implementation == TreeMap.class ? new TreeMap<>() : new LinkedHashMap<>();
  }
}
