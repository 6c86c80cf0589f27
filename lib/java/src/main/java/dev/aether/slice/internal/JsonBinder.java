package dev.aether.slice.internal;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Converts the output of {@link JsonParser} into typed Java values. Error messages begin with the
 * field path.
 */
final class JsonBinder {
  /** The binder for JSON, which never converts between strings and numbers. */
  static final JsonBinder STRICT = new JsonBinder(false, Map.of());

  /** The binder for URL parameters, which parses numbers and booleans from strings. */
  static final JsonBinder TEXTS = new JsonBinder(true, Map.of());

  /** The type argument of a type variable, with the binder for the scope that declared it. */
  record Argument(Type type, JsonBinder scope) {}

  private final boolean isText;
  private final Map<Type, Argument> variables;

  private JsonBinder(boolean isText, Map<Type, Argument> variables) {
    this.isText = isText;
    this.variables = variables;
  }

  /** Resolves a type variable or wildcard in this scope. Other types resolve to themselves. */
  Argument resolve(Type type) {
    if (type instanceof WildcardType wildcard) {
      return resolve(wildcard.getUpperBounds()[0]);
    }
    Argument argument = variables.get(type);
    return argument == null ? new Argument(type, this) : argument.scope().resolve(argument.type());
  }

  Class<?> classOf(Type type) {
    Argument resolved = resolve(type);
    return resolved.type() instanceof GenericArrayType array
        ? resolved.scope().classOf(array.getGenericComponentType()).arrayType()
        : rawOf(resolved.type());
  }

  Object bind(Object json, Type type, String path) {
    if (type instanceof Class) {
      return bindResolved(json, type, path);
    }
    Argument resolved = resolve(type);
    JsonBinder scope = resolved.scope();
    // Keep the text mode: a map key is a string even if its type comes from an outer scope.
    JsonBinder binder = scope.isText == isText ? scope : new JsonBinder(isText, scope.variables);
    return binder.bindResolved(json, resolved.type(), path);
  }

  private Object bindResolved(Object json, Type type, String path) {
    Class<?> raw = rawOf(type);
    if (raw == void.class || raw == Void.class) {
      return null;
    }
    if (raw == Optional.class) {
      return json == null
          ? Optional.empty()
          : Optional.ofNullable(bind(json, argumentOf(type, 0), path));
    }
    if (json == null) {
      if (raw.isPrimitive()) {
        throw refusal(path, "is missing");
      }
      return null;
    }
    if (raw == Object.class) {
      return bindUntyped(json, path);
    }
    if (Collection.class.isAssignableFrom(raw)) {
      return bindCollection(json, type, path);
    }
    if (Map.class.isAssignableFrom(raw)) {
      return bindMap(json, type, path);
    }
    if (raw.isArray() && raw != byte[].class) {
      return bindArray(json, type, path);
    }
    return bindScalarOrObject(json, type, path);
  }

  /** Reports whether the type is read from a single string, number or boolean. */
  static boolean isScalar(Type type) {
    return type instanceof Class<?> raw
        && (raw.isPrimitive()
            || raw.isEnum()
            || raw == String.class
            || raw == Boolean.class
            || raw == Character.class
            || Number.class.isAssignableFrom(raw)
            || TextTypes.PARSERS.containsKey(raw));
  }

  private Object bindScalarOrObject(Object json, Type type, String path) {
    Class<?> raw = rawOf(type);
    if (raw == String.class) {
      return expect(json, String.class, "a string", path);
    }
    if (raw == boolean.class || raw == Boolean.class) {
      return expect(parseIfText(json), Boolean.class, "true or false", path);
    }
    if (raw == char.class || raw == Character.class) {
      if (json instanceof String text && text.length() == 1) {
        return text.charAt(0);
      }
      throw refusal(path, "expected one character");
    }
    if (raw.isPrimitive() || Number.class.isAssignableFrom(raw)) {
      return convertNumber(expect(parseIfText(json), Number.class, "a number", path), raw, path);
    }
    if (raw.isEnum()) {
      return bindEnum(json, raw, path);
    }
    Function<String, Object> parser = raw.isRecord() ? null : TextTypes.PARSERS.get(raw);
    if (parser == null) {
      return bindObject(expect(json, Map.class, "an object", path), type, path);
    }
    String text = expect(json, String.class, "a string", path);
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException | DateTimeException malformed) {
      throw refusal(path, "is not a valid " + raw.getSimpleName());
    }
  }

  /** Converts a value whose declared type is {@code Object}. */
  private Object bindUntyped(Object json, String path) {
    if (json instanceof BigDecimal number) {
      return number.scale() == 0
          ? number.toBigInteger()
          : convertNumber(number, Double.class, path);
    }
    if (json instanceof List) {
      return bindItems(json, Object.class, path);
    }
    return json instanceof Map ? bindMap(json, Map.class, path) : json;
  }

  private Object parseIfText(Object json) {
    try {
      return isText && json instanceof String text ? JsonParser.parse(text) : json;
    } catch (IllegalArgumentException malformed) {
      return json;
    }
  }

  private static Object convertNumber(Number json, Class<?> type, String path) {
    BigDecimal exact =
        json instanceof BigDecimal decimal ? decimal : BigDecimal.valueOf(json.longValue());
    if (Double.isInfinite(json.doubleValue()) && (type == double.class || type == Double.class)) {
      throw refusal(path, "is too large for a double");
    }
    if (Float.isInfinite(json.floatValue()) && (type == float.class || type == Float.class)) {
      throw refusal(path, "is too large for a float");
    }
    try {
      return switch (type.getSimpleName()) {
        case "int", "Integer" -> exact.intValueExact();
        case "long", "Long" -> exact.longValueExact();
        case "short", "Short" -> exact.shortValueExact();
        case "byte", "Byte" -> exact.byteValueExact();
        case "double", "Double" -> json.doubleValue();
        case "float", "Float" -> json.floatValue();
        case "BigInteger" -> exact.toBigIntegerExact();
        default -> type.cast(exact);
      };
    } catch (ArithmeticException inexact) {
      throw refusal(path, "expected a whole number that fits " + type.getSimpleName());
    }
  }

  private static Object bindEnum(Object json, Class<?> type, String path) {
    var names = new ArrayList<String>();
    for (Object constant : type.getEnumConstants()) {
      names.add(((Enum<?>) constant).name());
    }
    int index = names.indexOf(json);
    if (index < 0) {
      throw refusal(path, "expected one of " + String.join(", ", names));
    }
    return type.getEnumConstants()[index];
  }

  private List<Object> bindItems(Object json, Type itemType, String path) {
    List<?> jsonItems =
        isText && json instanceof String ? List.of(json) : expect(json, List.class, "a list", path);
    var items = new ArrayList<Object>(jsonItems.size());
    for (Object item : jsonItems) {
      items.add(bind(item, itemType, childPath(path, items.size())));
    }
    return items;
  }

  private Object bindCollection(Object json, Type type, String path) {
    Type itemType = argumentOf(type, 0);
    List<Object> items = bindItems(json, itemType, path);
    Class<?> implementation = Containers.classFor(rawOf(type));
    if (Containers.isSorted(implementation) && items.contains(null)) {
      throw refusal(childPath(path, items.indexOf(null)), "is null");
    }
    return rawOf(type).cast(Containers.createCollection(implementation, classOf(itemType), items));
  }

  private Object bindArray(Object json, Type type, String path) {
    Class<?> component = classOf(type).getComponentType();
    Type itemType =
        type instanceof GenericArrayType genericArray
            ? genericArray.getGenericComponentType()
            : component;
    List<Object> items = bindItems(json, itemType, path);
    Object array = Array.newInstance(component, items.size());
    for (int i = 0; i < items.size(); i++) {
      Array.set(array, i, items.get(i));
    }
    return array;
  }

  private Object bindMap(Object json, Type type, String path) {
    Map<?, ?> jsonObject = expect(json, Map.class, "an object", path);
    var keyBinder = new JsonBinder(true, variables);
    Map<Object, Object> map =
        Containers.createMap(Containers.classFor(rawOf(type)), classOf(argumentOf(type, 0)));
    for (Map.Entry<?, ?> entry : jsonObject.entrySet()) {
      String entryPath = childPath(path, entry.getKey());
      Object key = keyBinder.bind(entry.getKey(), argumentOf(type, 0), entryPath);
      map.put(key, bind(entry.getValue(), argumentOf(type, 1), entryPath));
    }
    return rawOf(type).cast(map);
  }

  private Object bindObject(Map<?, ?> json, Type type, String path) {
    Class<?> raw = rawOf(type);
    if (SealedTypes.isSealedInterface(raw)) {
      return bindObject(json, namedRecord(json, type, path), path);
    }
    Shape shape = Shape.of(raw);
    JsonBinder inner = forFieldsOf(type);
    var values = new Object[shape.fields.size()];
    for (int i = 0; i < values.length; i++) {
      Field field = shape.fields.get(i);
      Object jsonValue = json.get(field.getName());
      // A plain class keeps the initial value of a missing field, unless it is an Optional.
      if (jsonValue != null || raw.isRecord() || field.getType() == Optional.class) {
        values[i] = inner.bind(jsonValue, field.getGenericType(), childPath(path, field.getName()));
      }
    }
    try {
      return shape.create(values);
    } catch (InvocationTargetException failure) {
      Throwable cause = failure.getCause();
      throw refusal(path, Objects.requireNonNullElse(cause.getMessage(), "a field is missing"));
    }
  }

  private static Type namedRecord(Map<?, ?> json, Type sealed, String path) {
    Map<String, Type> records = SealedTypes.recordsOf(sealed);
    Type named = records.get(json.get(SealedTypes.FIELD));
    if (named == null) {
      String names = String.join(", ", records.keySet());
      throw refusal(childPath(path, SealedTypes.FIELD), "expected one of " + names);
    }
    return named;
  }

  /** Returns a binder that resolves the type variables of a class's own and inherited fields. */
  JsonBinder forFieldsOf(Type type) {
    var inner = new JsonBinder(isText, new HashMap<>());
    inner.addArguments(type, this);
    Type base = rawOf(type).getGenericSuperclass();
    while (base != null) {
      inner.addArguments(base, inner);
      base = rawOf(base).getGenericSuperclass();
    }
    return inner;
  }

  private void addArguments(Type type, JsonBinder scope) {
    if (type instanceof ParameterizedType) {
      Type[] parameters = rawOf(type).getTypeParameters();
      for (int i = 0; i < parameters.length; i++) {
        variables.put(parameters[i], new Argument(argumentOf(type, i), scope));
      }
    }
  }

  static Class<?> rawOf(Type type) {
    if (type instanceof ParameterizedType generic) {
      return (Class<?>) generic.getRawType();
    }
    if (type instanceof GenericArrayType array) {
      return rawOf(array.getGenericComponentType()).arrayType();
    }
    return type instanceof Class<?> plainClass ? plainClass : Object.class;
  }

  static Type argumentOf(Type type, int index) {
    return type instanceof ParameterizedType generic
        ? generic.getActualTypeArguments()[index]
        : Object.class;
  }

  private static <T> T expect(Object json, Class<T> type, String description, String path) {
    if (!type.isInstance(json)) {
      throw refusal(path, "expected " + description);
    }
    return type.cast(json);
  }

  static String childPath(String path, Object key) {
    return path.isEmpty() ? key.toString() : path + "." + key;
  }

  private static IllegalArgumentException refusal(String path, String reason) {
    return new IllegalArgumentException(path.isEmpty() ? reason : path + ": " + reason);
  }
}
