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
      return untyped(json, path);
    }
    if (Collection.class.isAssignableFrom(raw)) {
      return collection(json, type, path);
    }
    if (Map.class.isAssignableFrom(raw)) {
      return map(json, type, path);
    }
    if (raw.isArray() && raw != byte[].class) {
      return array(json, type, path);
    }
    return scalarOrObject(json, type, path);
  }

  private Object scalarOrObject(Object json, Type type, String path) {
    Class<?> raw = rawOf(type);
    if (raw == String.class) {
      return expect(json, String.class, "a string", path);
    }
    if (raw == boolean.class || raw == Boolean.class) {
      return expect(parsedIfText(json), Boolean.class, "true or false", path);
    }
    if (raw == char.class || raw == Character.class) {
      if (json instanceof String text && text.length() == 1) {
        return text.charAt(0);
      }
      throw refusal(path, "expected one character");
    }
    if (raw.isPrimitive() || Number.class.isAssignableFrom(raw)) {
      return number(expect(parsedIfText(json), Number.class, "a number", path), raw, path);
    }
    if (raw.isEnum()) {
      return constant(json, raw, path);
    }
    Function<String, Object> parser = raw.isRecord() ? null : TextTypes.PARSERS.get(raw);
    if (parser == null) {
      return object(expect(json, Map.class, "an object", path), type, path);
    }
    String text = expect(json, String.class, "a string", path);
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException | DateTimeException malformed) {
      throw refusal(path, "is not a valid " + raw.getSimpleName());
    }
  }

  private Object untyped(Object json, String path) {
    if (json instanceof BigDecimal number) {
      return number.scale() == 0 ? number.toBigInteger() : number(number, Double.class, path);
    }
    if (json instanceof List) {
      return items(json, Object.class, path);
    }
    return json instanceof Map ? map(json, Map.class, path) : json;
  }

  private Object parsedIfText(Object json) {
    try {
      return isText && json instanceof String text ? JsonParser.parse(text) : json;
    } catch (IllegalArgumentException malformed) {
      return json;
    }
  }

  private static Object number(Number json, Class<?> type, String path) {
    BigDecimal exact = json instanceof BigDecimal it ? it : BigDecimal.valueOf(json.longValue());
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

  private static Object constant(Object json, Class<?> type, String path) {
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

  private List<Object> items(Object json, Type itemType, String path) {
    List<?> given =
        isText && json instanceof String ? List.of(json) : expect(json, List.class, "a list", path);
    var items = new ArrayList<Object>(given.size());
    for (Object item : given) {
      items.add(bind(item, itemType, below(path, items.size())));
    }
    return items;
  }

  private Object collection(Object json, Type type, String path) {
    Type itemType = argumentOf(type, 0);
    List<Object> items = items(json, itemType, path);
    Class<?> made = Containers.classFor(rawOf(type));
    if (Containers.isSorted(made) && items.contains(null)) {
      throw refusal(below(path, items.indexOf(null)), "is null");
    }
    return rawOf(type).cast(Containers.collection(made, classOf(itemType), items));
  }

  private Object array(Object json, Type type, String path) {
    Class<?> component = classOf(type).getComponentType();
    Type itemType = type instanceof GenericArrayType it ? it.getGenericComponentType() : component;
    List<Object> items = items(json, itemType, path);
    Object array = Array.newInstance(component, items.size());
    for (int i = 0; i < items.size(); i++) {
      Array.set(array, i, items.get(i));
    }
    return array;
  }

  private Object map(Object json, Type type, String path) {
    Map<?, ?> given = expect(json, Map.class, "an object", path);
    var keys = new JsonBinder(true, variables);
    Map<Object, Object> map =
        Containers.emptyMap(Containers.classFor(rawOf(type)), classOf(argumentOf(type, 0)));
    for (Map.Entry<?, ?> entry : given.entrySet()) {
      String at = below(path, entry.getKey());
      Object key = keys.bind(entry.getKey(), argumentOf(type, 0), at);
      map.put(key, bind(entry.getValue(), argumentOf(type, 1), at));
    }
    return rawOf(type).cast(map);
  }

  private Object object(Map<?, ?> json, Type type, String path) {
    Class<?> raw = rawOf(type);
    Shape shape = Shape.of(raw);
    JsonBinder inner = within(type);
    var values = new Object[shape.fields.size()];
    for (int i = 0; i < values.length; i++) {
      Field field = shape.fields.get(i);
      Object given = json.get(field.getName());
      if (given != null || raw.isRecord() || field.getType() == Optional.class) {
        values[i] = inner.bind(given, field.getGenericType(), below(path, field.getName()));
      }
    }
    try {
      return shape.create(values);
    } catch (InvocationTargetException refused) {
      Throwable cause = refused.getCause();
      throw refusal(path, Objects.requireNonNullElse(cause.getMessage(), "a field is missing"));
    }
  }

  /** Returns a binder that resolves the type variables of a class's own and inherited fields. */
  JsonBinder within(Type type) {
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
    return type instanceof Class<?> plain ? plain : Object.class;
  }

  static Type argumentOf(Type type, int index) {
    return type instanceof ParameterizedType it ? it.getActualTypeArguments()[index] : Object.class;
  }

  private static <T> T expect(Object json, Class<T> type, String what, String path) {
    if (!type.isInstance(json)) {
      throw refusal(path, "expected " + what);
    }
    return type.cast(json);
  }

  static String below(String path, Object key) {
    return path.isEmpty() ? key.toString() : path + "." + key;
  }

  private static IllegalArgumentException refusal(String path, String reason) {
    return new IllegalArgumentException(path.isEmpty() ? reason : path + ": " + reason);
  }
}
