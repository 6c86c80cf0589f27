package dev.aether.slice.internal;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs the operations on each key of one map or cache in the order of their calls. Consecutive
 * reads of a key run concurrently, as do different keys.
 */
final class KeyOrder {
  /** The unfinished operations on one key. */
  private static final class Lane {
    CompletableFuture<Void> lastWrite;
    CompletableFuture<Void> all;
    int count;

    Lane(CompletableFuture<Void> barrier) {
      lastWrite = barrier;
      all = barrier;
    }
  }

  final String source;
  private final Map<String, Lane> lanes = new HashMap<>();

  /** Completes when the last operation on all keys has ended. */
  private CompletableFuture<Void> barrier = Operation.NOW;

  KeyOrder(String source) {
    this.source = source;
  }

  <T> CompletableFuture<T> read(String key, Supplier<T> request) {
    return Operation.admit(source, operation -> enqueue(operation, key, false, request));
  }

  <T> CompletableFuture<T> write(String key, Supplier<T> request) {
    return Operation.admit(source, operation -> enqueue(operation, key, true, request));
  }

  /** Runs a request after all earlier operations, and before all later ones. */
  CompletableFuture<Void> writeAll(Runnable request) {
    return Operation.admit(source, operation -> enqueueBarrier(operation, request));
  }

  private synchronized <T> void enqueue(
      Operation<T> operation, String key, boolean isWrite, Supplier<T> request) {
    Lane lane = lanes.computeIfAbsent(key, _ -> new Lane(barrier));
    var ended = new CompletableFuture<Void>();
    CompletableFuture<Void> turn = isWrite ? lane.all : lane.lastWrite;
    lane.all = isWrite ? ended : CompletableFuture.allOf(lane.all, ended);
    lane.lastWrite = isWrite ? ended : lane.lastWrite;
    lane.count++;
    operation.start(
        turn,
        Operation.CONNECTIONS,
        request,
        () -> {
          leave(key, lane);
          ended.complete(null);
        });
  }

  private synchronized void leave(String key, Lane lane) {
    if (--lane.count == 0) {
      lanes.remove(key, lane);
    }
  }

  private synchronized void enqueueBarrier(Operation<Void> operation, Runnable request) {
    var earlier = Stream.concat(Stream.of(barrier), lanes.values().stream().map(lane -> lane.all));
    var turn = CompletableFuture.allOf(earlier.toArray(CompletableFuture<?>[]::new));
    var ended = new CompletableFuture<Void>();
    lanes.clear();
    barrier = ended;
    operation.start(
        turn, Operation.CONNECTIONS, Operation.withoutResult(request), () -> ended.complete(null));
  }
}
