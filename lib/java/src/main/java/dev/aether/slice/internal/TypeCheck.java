package dev.aether.slice.internal;

import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Rejects types that {@link JsonBinder} cannot read, before any value of such a type is written.
 */
final class TypeCheck {
  /** The way in which the values of a type are used. */
  enum Use {
    /**
     * Only serialized. The writer uses each value's runtime class, so interfaces and subclasses are
     * allowed.
     */
    WRITTEN,
    READ,
    STORED
  }

  private static final Set<Class<?>> SCALARS =
      Set.of(
          String.class,
          Boolean.class,
          Character.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigInteger.class,
          BigDecimal.class,
          Number.class);

  /** Warnings for types whose values may change in a JSON round trip. */
  private static final Map<Class<?>, String> ROUND_TRIP_WARNINGS =
      Map.of(
          Object.class, "comes back as maps, lists, String, Long and Double: name its type",
          Number.class, "comes back as BigDecimal: name its type",
          Collection.class, "comes back as a List: use List or Set",
          ZonedDateTime.class, "keeps its offset, but not its zone: use OffsetDateTime");

  /** Cache of successful checks, because applications may look up a map or service per request. */
  private static final Set<List<Object>> PASSED_CHECKS = ConcurrentHashMap.newKeySet();

  private final Use use;
  private final Set<List<Type>> visited = new HashSet<>();
  private final List<String> warnings = new ArrayList<>();

  private TypeCheck(Use use) {
    this.use = use;
  }

  /**
   * Throws if a type is unsuitable for the given use. {@code source} names the map, route or method
   * that declares the type.
   */
  static void require(String source, Type type, Use use) {
    List<Object> key = List.of(type, use);
    if (PASSED_CHECKS.contains(key)) {
      return;
    }
    var check = new TypeCheck(use);
    try {
      check.visit(type, JsonBinder.STRICT, JsonBinder.rawOf(type).getSimpleName());
    } catch (IllegalArgumentException cause) {
      throw new IllegalArgumentException(
          source + ": " + cause.getMessage() + ", or choose Jackson with a JsonCodec");
    }
    if (PASSED_CHECKS.add(key) && use == Use.STORED) {
      check.warnings.forEach(warning -> Log.warn(source + ": " + warning));
    }
  }

  private void visit(Type declared, JsonBinder outer, String path) {
    JsonBinder.Argument resolved = outer.resolve(declared);
    Type type = resolved.type();
    JsonBinder scope = resolved.scope();
    Class<?> raw = JsonBinder.rawOf(type);
    if (ROUND_TRIP_WARNINGS.containsKey(raw)) {
      warnings.add(path + ": " + raw.getSimpleName() + " " + ROUND_TRIP_WARNINGS.get(raw));
    }
    if (raw == Object.class || raw == Void.class || isScalar(raw)) {
      return;
    }
    if (raw.isArray()) {
      Type item =
          type instanceof GenericArrayType genericArray
              ? genericArray.getGenericComponentType()
              : raw.componentType();
      visit(item, scope, path);
    } else if (raw == Optional.class) {
      Type content = JsonBinder.argumentOf(type, 0);
      if (use != Use.WRITTEN && scope.classOf(content) == Optional.class) {
        throw refusal(
            path, type, "has two empty states, but JSON has only null: use a single Optional");
      }
      visit(content, scope, path);
    } else if (Collection.class.isAssignableFrom(raw) || Map.class.isAssignableFrom(raw)) {
      visitContainer(type, scope, path);
    } else if (use != Use.WRITTEN && SealedTypes.isSealedInterface(raw)) {
      visitRecords(type, scope, path);
    } else if (use != Use.WRITTEN || !isWrittenByRuntimeClass(raw)) {
      visitFields(type, scope, path);
    }
  }

  private void visitContainer(Type type, JsonBinder scope, String path) {
    Class<?> raw = JsonBinder.rawOf(type);
    Class<?> implementation = Containers.classFor(raw);
    if (implementation == null) {
      if (use == Use.WRITTEN) {
        return;
      }
      throw refusal(path, raw, "cannot be read from JSON: use List, Set or Map");
    }
    boolean isMap = Map.class.isAssignableFrom(raw);
    Class<?> keyOrItemClass = scope.classOf(JsonBinder.argumentOf(type, 0));
    if (use != Use.WRITTEN) {
      if (isMap
          && keyOrItemClass != Object.class
          && (keyOrItemClass.isArray() || !isScalar(keyOrItemClass))) {
        throw refusal(
            path, keyOrItemClass, "cannot be a key in JSON: use text, a number or an enum");
      }
      boolean isComparable =
          Comparable.class.isAssignableFrom(keyOrItemClass) && keyOrItemClass != Enum.class;
      if (Containers.isSorted(implementation) && !isComparable) {
        throw refusal(
            path, keyOrItemClass, "is not Comparable, which " + raw.getSimpleName() + " needs");
      }
    }
    visit(JsonBinder.argumentOf(type, 0), scope, path);
    if (isMap) {
      visit(JsonBinder.argumentOf(type, 1), scope, path);
    }
  }

  private void visitRecords(Type sealed, JsonBinder scope, String path) {
    Map<String, Type> records;
    try {
      records = SealedTypes.recordsOf(sealed);
    } catch (IllegalArgumentException cause) {
      throw new IllegalArgumentException(path + ": " + cause.getMessage());
    }
    records.values().forEach(record -> visitFields(record, scope, path));
  }

  private void visitFields(Type type, JsonBinder scope, String path) {
    var key = new ArrayList<>(List.of(type));
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).map(scope::classOf).forEach(key::add);
    }
    if (!visited.add(key)) {
      return;
    }
    Shape shape;
    try {
      shape = Shape.of(JsonBinder.rawOf(type));
      if (use != Use.WRITTEN) {
        shape.requireReadable();
      }
    } catch (IllegalArgumentException cause) {
      throw new IllegalArgumentException(path + ": " + cause.getMessage());
    }
    JsonBinder inner = scope.forFieldsOf(type);
    for (Field field : shape.fields) {
      visit(field.getGenericType(), inner, path + "." + field.getName());
    }
    if (type instanceof ParameterizedType) {
      // Check the type again if it appears elsewhere, since its type arguments may differ there.
      visited.remove(key);
    }
  }

  private static boolean isScalar(Class<?> type) {
    return type.isPrimitive()
        || type.isEnum()
        || SCALARS.contains(type)
        || (!type.isRecord() && TextTypes.PARSERS.containsKey(type));
  }

  private static boolean isWrittenByRuntimeClass(Class<?> type) {
    return type.isInterface() || type == Record.class || type == Enum.class || Shape.isScalar(type);
  }

  private static IllegalArgumentException refusal(String path, Type type, String reason) {
    return new IllegalArgumentException(path + ": " + type.getTypeName() + " " + reason);
  }
}
