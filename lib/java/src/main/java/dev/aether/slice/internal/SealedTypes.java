package dev.aether.slice.internal;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Sealed interfaces of records. In JSON, a field holds the simple name of the record. */
final class SealedTypes {
  /** The name of that field. No component can have it, and it is Jackson's default. */
  static final String FIELD = "@type";

  private static final ClassValue<Map<String, Type>> RECORDS =
      new ClassValue<>() {
        @Override
        protected Map<String, Type> computeValue(Class<?> type) {
          return findRecords(type);
        }
      };

  private SealedTypes() {}

  static boolean isSealedInterface(Class<?> type) {
    return type.isInterface() && type.isSealed() && !Shape.isJdkClass(type);
  }

  /** Reports whether the JSON of a class has the field {@link #FIELD}. */
  static boolean isNamedInJson(Class<?> type) {
    return type.isRecord()
        && Stream.of(type.getInterfaces()).anyMatch(SealedTypes::isSealedInterface);
  }

  /**
   * Returns the records of a sealed interface by name, with the interface's type arguments. Throws
   * if JSON cannot represent each of its subtypes.
   */
  static Map<String, Type> recordsOf(Type type) {
    return type instanceof Class<?> raw ? RECORDS.get(raw) : findRecords(type);
  }

  private static Map<String, Type> findRecords(Type type) {
    var records = new LinkedHashMap<String, Type>();
    addRecords(type, records);
    return records;
  }

  private static void addRecords(Type parent, Map<String, Type> records) {
    for (Class<?> subtype : JsonBinder.rawOf(parent).getPermittedSubclasses()) {
      if (isSealedInterface(subtype)) {
        addRecords(withArguments(subtype, parent), records);
        continue;
      }
      if (!subtype.isRecord()) {
        throw refusal(parent, subtype, "which is not a record: make it one");
      }
      Type other = records.put(subtype.getSimpleName(), withArguments(subtype, parent));
      if (other != null && JsonBinder.rawOf(other) != subtype) {
        throw refusal(parent, subtype, "whose simple name is not unique: rename it");
      }
    }
  }

  /** Returns {@code Ok<Order>} for the subtype {@code Ok<T>} of {@code Result<Order>}. */
  private static Type withArguments(Class<?> subtype, Type parent) {
    if (!(parent instanceof ParameterizedType generic) || subtype.getTypeParameters().length == 0) {
      return subtype;
    }
    List<Type> passedOn =
        Stream.of(subtype.getGenericInterfaces())
            .filter(it -> it instanceof ParameterizedType)
            .filter(it -> JsonBinder.rawOf(it) == generic.getRawType())
            .flatMap(it -> Stream.of(((ParameterizedType) it).getActualTypeArguments()))
            .toList();
    var arguments = new ArrayList<Type>();
    for (Type variable : subtype.getTypeParameters()) {
      if (!passedOn.contains(variable)) {
        String reason =
            "whose parameter " + variable + " is not one of the interface's: pass it on";
        throw refusal(parent, subtype, reason);
      }
      arguments.add(JsonBinder.argumentOf(parent, passedOn.indexOf(variable)));
    }
    return new Parameterized(subtype, arguments);
  }

  private static IllegalArgumentException refusal(Type parent, Class<?> subtype, String reason) {
    return new IllegalArgumentException(
        JsonBinder.rawOf(parent).getName() + " permits " + subtype.getName() + ", " + reason);
  }
}
