package dev.aether.slice.internal;

import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.EventStream;
import dev.aether.slice.Message;
import dev.aether.slice.Subscription;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A stream with typed values. */
record TypedStream<T>(Destination<T> stream) implements EventStream<T> {
  @Override
  public CompletableFuture<Position> append(String key, T value) {
    var messages = List.of(stream.encode(key, value, Map.of()));
    return stream.outbox("/append").send(messages, true, List::getFirst);
  }

  @Override
  public CompletableFuture<List<Message<T>>> read(int partition, long fromOffset, int max) {
    Map<String, Object> request = Map.of("partition", partition, "from", fromOffset, "max", max);
    return stream.post("/read", request, stream::decodeMessages);
  }

  @Override
  public Subscription consume(String group, ConsumerOptions options, Message.Handler<T> handler) {
    return stream.consume(groupPath(group), ConsumerLoop.Mode.ORDERED, options, handler);
  }

  @Override
  public CompletableFuture<Void> seek(String group, Position position) {
    Map<String, Object> request =
        Map.of("to", position.offset(), "partition", position.partition());
    return stream.postIgnoringResponse(groupPath(group) + "/seek", request);
  }

  private static String groupPath(String group) {
    return "/groups/" + Destination.checkName(group);
  }
}
