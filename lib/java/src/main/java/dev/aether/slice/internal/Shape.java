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

/** The fields of a record or plain class, and how to make one. */
final class Shape {
  private static final ClassValue<Shape> KNOWN =
      new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
          return new Shape(type);
        }
      };

  final List<Field> fields = new ArrayList<>();
  private final Class<?> type;
  private volatile Constructor<?> constructor;

  static Shape of(Class<?> type) {
    return KNOWN.get(type);
  }

  private Shape(Class<?> type) {
    this.type = type;
    if (isOfJdk(type) || type.isInterface()) {
      throw new IllegalArgumentException(type.getName() + " has no form in JSON; use a record");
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
      field.setAccessible(true);
    }
  }

  private void addFieldsOf(Class<?> owner) {
    if (!isOfJdk(owner.getSuperclass())) {
      addFieldsOf(owner.getSuperclass());
    }
    for (Field field : owner.getDeclaredFields()) {
      boolean isState = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
      if (isState && !field.isSynthetic()) {
        fields.add(field);
      }
    }
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getName().startsWith("java.");
  }

  /** Without those that are null or empty. */
  Map<String, Object> valuesOf(Object object) {
    var values = new LinkedHashMap<String, Object>();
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

  /** {@code values} are in the order of the fields. In a class, null leaves the initial value. */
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
          type.getName() + " needs to be a record, or a constructor without parameters", cause);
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
