package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CallException;
import dev.aether.slice.DurableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A durable map with typed values. Limits are checked here so that they also apply in unit tests.
 */
final class TypedMap<V> implements DurableMap<V> {
  private static final int KEY_BYTES_MAX = 1_024;
  private static final int VALUE_BYTES_MAX = 256 << 10;
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9-]*");

  private final String source;
  private final KeyOrder order;
  private final Platform.MapStore store;
  private final TypedJson json;
  private final Class<V> type;

  TypedMap(
      String name,
      Platform platform,
      TypedJson json,
      Class<V> type,
      Function<String, KeyOrder> orders) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a map name may contain only lowercase letters, digits and dashes, not '" + name + "'");
    }
    this.source = "map '" + name + "'";
    this.order = orders.apply(source);
    this.store = platform.map(name);
    this.json = json;
    this.type = type;
    json.declareStored(source, type);
  }

  @Override
  public CompletableFuture<Optional<V>> get(String key) {
    return order.read(key, () -> store.get(checkKey(key)).map(entry -> decode(entry).value()));
  }

  @Override
  public CompletableFuture<Optional<Entry<V>>> entry(String key) {
    return order.read(key, () -> store.get(checkKey(key)).map(this::decode));
  }

  @Override
  public CompletableFuture<String> put(String key, V value) {
    byte[] bytes = json.writeVerified(source, value, type);
    return order.write(key, () -> write(key, bytes, null).orElseThrow());
  }

  @Override
  public CompletableFuture<Optional<String>> putIfAbsent(String key, V value) {
    return replace(key, Platform.MapStore.ABSENT, value);
  }

  @Override
  public CompletableFuture<Optional<String>> replace(String key, String version, V value) {
    Objects.requireNonNull(version, "version");
    byte[] bytes = json.writeVerified(source, value, type);
    return order.write(key, () -> write(key, bytes, version));
  }

  @Override
  public CompletableFuture<Void> remove(String key) {
    return order.write(key, Operation.withoutResult(() -> store.remove(checkKey(key), null)));
  }

  @Override
  public CompletableFuture<Boolean> remove(String key, String version) {
    Objects.requireNonNull(version, "version");
    return order.write(key, () -> store.remove(checkKey(key), version));
  }

  @Override
  public Stream<Entry<V>> list(String prefix) {
    return Stream.iterate(
            store.list(prefix, null),
            Objects::nonNull,
            page -> page.next() == null ? null : store.list(prefix, page.next()))
        .flatMap(page -> page.entries().stream())
        .map(this::decode);
  }

  private Optional<String> write(String key, byte[] bytes, String condition) {
    if (bytes.length > VALUE_BYTES_MAX) {
      throw refusal(
          "the value has " + bytes.length + " bytes, but the limit is " + VALUE_BYTES_MAX);
    }
    return store.put(checkKey(key), bytes, condition);
  }

  private Entry<V> decode(Entry<byte[]> entry) {
    return new Entry<>(entry.key(), json.readStored(source, entry.value(), type), entry.version());
  }

  private String checkKey(String key) {
    if (key == null || key.isEmpty() || key.getBytes(UTF_8).length > KEY_BYTES_MAX) {
      throw refusal("the key must be a string of 1 to " + KEY_BYTES_MAX + " bytes");
    }
    return key;
  }

  private CallException refusal(String reason) {
    return new CallException(CallException.Kind.REFUSED_INPUT, source, reason);
  }
}
