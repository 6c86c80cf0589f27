package dev.aether.slice.internal;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reflective access to the fields and constructor of a record or plain class. */
final class Shape {
  private static final String NOT_CONVERTIBLE = "cannot be converted to JSON: use a record";
  private static final String HAS_SUBTYPES =
      "has subtypes, which JSON cannot store: use a record or a sealed interface of records";

  private static final ClassValue<Shape> CACHE =
      new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
          return new Shape(type);
        }
      };

  final List<Field> fields = new ArrayList<>();
  private final Class<?> type;
  private final boolean isNamedInJson;
  private volatile Constructor<?> constructor;

  static Shape of(Class<?> type) {
    return CACHE.get(type);
  }

  private Shape(Class<?> type) {
    this.type = type;
    this.isNamedInJson = SealedTypes.isNamedInJson(type);
    if (isJdkClass(type) || type.isInterface()) {
      throw refusal(isJdkClass(type) ? NOT_CONVERTIBLE : HAS_SUBTYPES);
    }
    try {
      if (type.isRecord()) {
        for (RecordComponent component : type.getRecordComponents()) {
          fields.add(type.getDeclaredField(component.getName()));
        }
      } else {
        addFieldsOf(type);
      }
    } catch (NoSuchFieldException cause) {
      throw new IllegalStateException(cause);
    }
    for (Field field : fields) {
      if (!field.trySetAccessible()) {
        throw refusal("is in a module that is not open: use a record");
      }
    }
  }

  /** Rejects a class that {@link #create} cannot instantiate with its complete state. */
  void requireReadable() {
    if (Modifier.isAbstract(type.getModifiers())) {
      throw refusal(HAS_SUBTYPES);
    }
    Class<?> base = type;
    while (!isJdkClass(base)) {
      base = base.getSuperclass();
    }
    if (isScalar(type) || (base != Object.class && base != Record.class)) {
      throw refusal(NOT_CONVERTIBLE);
    }
    if (fields.stream().map(Field::getName).distinct().count() < fields.size()) {
      throw refusal("has a field that hides a superclass field: rename it");
    }
    try {
      constructor();
    } catch (NoSuchMethodException missing) {
      throw refusal("has no constructor without parameters: add one or use a record");
    }
  }

  /** Reports whether the type is written as a JSON string or number, regardless of its fields. */
  static boolean isScalar(Class<?> type) {
    return CharSequence.class.isAssignableFrom(type) || Number.class.isAssignableFrom(type);
  }

  private IllegalArgumentException refusal(String reason) {
    return new IllegalArgumentException(type.getName() + " " + reason);
  }

  private void addFieldsOf(Class<?> owner) {
    if (!isJdkClass(owner.getSuperclass())) {
      addFieldsOf(owner.getSuperclass());
    }
    for (Field field : owner.getDeclaredFields()) {
      boolean isState = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
      if (isState && !field.isSynthetic()) {
        fields.add(field);
      }
    }
  }

  static boolean isJdkClass(Class<?> type) {
    return type.getName().startsWith("java.");
  }

  /** Returns an object's field values by name, omitting nulls and empty optionals. */
  Map<String, Object> valuesOf(Object object) {
    var values = new LinkedHashMap<String, Object>();
    if (isNamedInJson) {
      values.put(SealedTypes.FIELD, type.getSimpleName());
    }
    try {
      for (Field field : fields) {
        Object value = field.get(object);
        if (value != null && !(value instanceof Optional<?> optional && optional.isEmpty())) {
          values.put(field.getName(), value);
        }
      }
    } catch (IllegalAccessException cause) {
      throw new IllegalStateException(cause);
    }
    return values;
  }

  /**
   * Creates an instance from values in field order. In a plain class, null keeps the field's
   * initial value.
   */
  Object create(Object[] values) throws InvocationTargetException {
    try {
      if (type.isRecord()) {
        return constructor().newInstance(values);
      }
      Object object = constructor().newInstance();
      for (int i = 0; i < values.length; i++) {
        if (values[i] != null) {
          fields.get(i).set(object, values[i]);
        }
      }
      return object;
    } catch (NoSuchMethodException | InstantiationException | IllegalAccessException cause) {
      throw new IllegalStateException(
          type.getName() + " must be a record or have a constructor without parameters", cause);
    }
  }

  private Constructor<?> constructor() throws NoSuchMethodException {
    if (constructor == null) {
      var parameters = new Class<?>[type.isRecord() ? fields.size() : 0];
      for (int i = 0; i < parameters.length; i++) {
        parameters[i] = fields.get(i).getType();
      }
      Constructor<?> found = type.getDeclaredConstructor(parameters);
      found.setAccessible(true);
      constructor = found;
    }
    return constructor;
  }
}
