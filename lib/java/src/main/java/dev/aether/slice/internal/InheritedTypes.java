package dev.aether.slice.internal;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Resolves type variables in the methods that an interface inherits from generic interfaces. A
 * codec needs resolved types, because it has no access to the interface.
 */
final class InheritedTypes {
  private final Map<Type, Type> arguments = new HashMap<>();

  InheritedTypes(Class<?> type) {
    addParentsOf(type);
  }

  private void addParentsOf(Class<?> type) {
    for (Type parent : type.getGenericInterfaces()) {
      Class<?> raw = JsonBinder.rawOf(parent);
      if (parent instanceof ParameterizedType generic) {
        Type[] parameters = raw.getTypeParameters();
        for (int i = 0; i < parameters.length; i++) {
          arguments.put(parameters[i], resolve(generic.getActualTypeArguments()[i]));
        }
      }
      addParentsOf(raw);
    }
  }

  /** Substitutes inherited type variables. Returns {@code type} itself if it contains none. */
  Type resolve(Type type) {
    if (type instanceof ParameterizedType generic) {
      List<Type> declared = List.of(generic.getActualTypeArguments());
      List<Type> resolved = declared.stream().map(this::resolve).toList();
      return resolved.equals(declared) ? type : new Parameterized(JsonBinder.rawOf(type), resolved);
    }
    if (type instanceof GenericArrayType array) {
      Type item = resolve(array.getGenericComponentType());
      return item instanceof Class<?> itemClass ? itemClass.arrayType() : new GenericArray(item);
    }
    if (type instanceof WildcardType wildcard) {
      Type bound = wildcard.getUpperBounds()[0];
      Type resolved = resolve(bound);
      return resolved.equals(bound) ? type : resolved;
    }
    return arguments.getOrDefault(type, type);
  }

  private record GenericArray(Type item) implements GenericArrayType {
    @Override
    public Type getGenericComponentType() {
      return item;
    }

    @Override
    public String toString() {
      return item.getTypeName() + "[]";
    }
  }
}
