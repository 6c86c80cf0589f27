package dev.aether.slice.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.DurableMap;
import dev.aether.slice.internal.Platform;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** An in-memory durable map for unit tests. */
final class MemoryMap implements Platform.MapStore {
  /** The entries, sorted by the UTF-8 bytes of their keys, as on a node. */
  private final NavigableMap<String, DurableMap.Entry<byte[]>> entries =
      new TreeMap<>((a, b) -> Arrays.compareUnsigned(a.getBytes(UTF_8), b.getBytes(UTF_8)));

  private long lastVersion;

  @Override
  public synchronized Optional<DurableMap.Entry<byte[]>> get(String key) {
    return Optional.ofNullable(entries.get(key));
  }

  @Override
  public synchronized Optional<String> put(String key, byte[] value, String condition) {
    if (!meetsCondition(key, condition)) {
      return Optional.empty();
    }
    String version = Long.toString(++lastVersion);
    entries.put(key, new DurableMap.Entry<>(key, value, version));
    return Optional.of(version);
  }

  @Override
  public synchronized boolean remove(String key, String condition) {
    boolean isConditionMet = meetsCondition(key, condition);
    if (isConditionMet) {
      entries.remove(key);
    }
    return isConditionMet;
  }

  @Override
  public synchronized Page list(String prefix, String after) {
    var matching =
        entries.tailMap(prefix).values().stream()
            .takeWhile(entry -> entry.key().startsWith(prefix));
    return new Page(matching.toList(), null);
  }

  private boolean meetsCondition(String key, String condition) {
    return condition == null
        || condition.equals(get(key).map(entry -> entry.version()).orElse(ABSENT));
  }
}
