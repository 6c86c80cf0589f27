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
  private static final List<Class<?>> CLASSES =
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
    for (Class<?> made : CLASSES) {
      if (declared.isAssignableFrom(made)) {
        return made;
      }
    }
    return null;
  }

  /** Reports whether the class sorts its items or keys, and so does not accept null. */
  static boolean isSorted(Class<?> made) {
    return made != ArrayList.class && made != LinkedHashSet.class && made != LinkedHashMap.class;
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  static Collection<Object> collection(Class<?> made, Class itemType, List<Object> items) {
    if (made == EnumSet.class) {
      Collection<Object> set = EnumSet.noneOf(itemType);
      set.addAll(items);
      return set;
    }
    if (made == TreeSet.class) {
      return new TreeSet<>(items);
    }
    return made == LinkedHashSet.class ? new LinkedHashSet<>(items) : items;
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  static Map<Object, Object> emptyMap(Class<?> made, Class keyType) {
    if (made == EnumMap.class) {
      return new EnumMap(keyType);
    }
    return made == TreeMap.class ? new TreeMap<>() : new LinkedHashMap<>();
  }
}
