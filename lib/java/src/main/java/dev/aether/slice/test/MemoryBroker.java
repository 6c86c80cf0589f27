package dev.aether.slice.test;

import dev.aether.slice.CallException;
import dev.aether.slice.EventStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * An in-memory messaging service for unit tests, which accepts the same requests as the real
 * service. Streams have one partition, and failed messages are redelivered after a short fixed
 * delay instead of the configured backoff.
 */
final class MemoryBroker {
  /** Redelivery delay. It keeps a message that always fails from flooding the log. */
  private static final int RETRY_MS = 20;

  /** Poll duration. It is short so that subscriptions close quickly. */
  private static final int POLL_MS = 50;

  record Sent(String value, String key, Map<String, String> headers) {}

  /** The union of the fields of all requests. */
  record Ask(
      List<Sent> messages,
      Sent message,
      List<String> receipts,
      Integer max,
      Integer maxAttempts,
      Integer from,
      Integer to,
      Long timeoutMs,
      String replyTo,
      String error) {}

  private record Stored(Sent sent, long timestampMs, String replyTo) {}

  /** The delivery state of a queue, subscription or group. Messages are identified by offset. */
  private static final class Progress {
    final TreeSet<Integer> held = new TreeSet<>();
    final TreeSet<Integer> failed = new TreeSet<>();
    final TreeSet<Integer> dead = new TreeSet<>();
    final Map<Integer, Integer> attempts = new HashMap<>();
    int next;
    int maxAttempts = Integer.MAX_VALUE;
    long pausedUntilMs;
  }

  private final Map<String, List<Stored>> logs = new HashMap<>();
  private final Map<String, Progress> consumers = new HashMap<>();
  private final Map<String, Ask> replies = new HashMap<>();
  private boolean isEnding;

  synchronized void endPolls() {
    isEnding = true;
    notifyAll();
  }

  /** Handles a request to a path such as {@code /topics/news/subscriptions/mail/ack}. */
  synchronized Map<String, Object> answer(String path, Ask ask) {
    String[] parts = path.split("/");
    boolean isStream = parts[1].equals("streams");
    List<Stored> log = logs.computeIfAbsent(parts[1] + "/" + parts[2], it -> new ArrayList<>());
    String consumer = path.substring(0, path.lastIndexOf('/'));
    boolean isNew = !consumers.containsKey(consumer);
    Progress progress = consumers.computeIfAbsent(consumer, it -> new Progress());
    String action = parts[parts.length - 1];
    if (!action.equals("receive")) {
      notifyAll();
    }
    switch (action) {
      case "send", "publish", "append" -> {
        return Map.of("positions", ask.messages().stream().map(it -> add(log, it, null)).toList());
      }
      case "request" -> {
        return request(log, ask);
      }
      case "receive" -> {
        return Map.of("messages", receive(log, progress, ask, isStream));
      }
      case "read" -> {
        var offsets = IntStream.range(ask.from(), log.size()).limit(ask.max());
        return Map.of("messages", offsets.mapToObj(at -> received(log, at, 1)).toList());
      }
      case "dead-letters" -> {
        return Map.of("messages", progress.dead.stream().map(at -> received(log, at, 1)).toList());
      }
      case "redrive" -> {
        return Map.of("count", redrive(progress));
      }
      case "create" -> progress.next = isNew ? log.size() : progress.next;
      case "reply" -> replies.put(ask.replyTo(), ask);
      case "ack" -> ask.receipts().forEach(it -> progress.held.remove(Integer.valueOf(it)));
      case "nack" -> ask.receipts().forEach(it -> nack(progress, Integer.parseInt(it), isStream));
      case "seek" -> seek(progress, ask.to());
      case "extend" -> {
        // Acknowledgements never time out in this broker, so there is nothing to extend.
      }
      default -> throw new IllegalArgumentException("there is no " + path);
    }
    return Map.of();
  }

  private static EventStream.Position add(List<Stored> log, Sent sent, String replyTo) {
    log.add(new Stored(sent, System.currentTimeMillis(), replyTo));
    return new EventStream.Position(0, log.size() - 1);
  }

  private Map<String, Object> request(List<Stored> log, Ask ask) {
    String id = UUID.randomUUID().toString();
    add(log, ask.message(), id);
    long endMs = System.currentTimeMillis() + ask.timeoutMs();
    while (!replies.containsKey(id)) {
      if (isEnding || System.currentTimeMillis() >= endMs) {
        throw new CallException(CallException.Kind.TIMEOUT, "messaging", "no consumer replied");
      }
      await(POLL_MS);
    }
    Ask reply = replies.remove(id);
    if (reply.error() != null) {
      throw new CallException(CallException.Kind.FAILED, "messaging", reply.error());
    }
    return Map.of("message", reply.message());
  }

  private List<Object> receive(List<Stored> log, Progress progress, Ask ask, boolean isStream) {
    progress.maxAttempts = Objects.requireNonNullElse(ask.maxAttempts(), Integer.MAX_VALUE);
    var messages = new ArrayList<Object>();
    boolean isPaused = System.currentTimeMillis() < progress.pausedUntilMs;
    boolean isTaken = isStream && !progress.held.isEmpty();
    while (!isEnding && !isPaused && !isTaken && messages.size() < ask.max()) {
      if (progress.failed.isEmpty() && progress.next >= log.size()) {
        break;
      }
      int offset = progress.failed.isEmpty() ? progress.next++ : progress.failed.pollFirst();
      progress.held.add(offset);
      messages.add(received(log, offset, progress.attempts.merge(offset, 1, Integer::sum)));
    }
    if (messages.isEmpty()) {
      await(isEnding ? 1 : POLL_MS);
    }
    return messages;
  }

  private static void nack(Progress progress, int offset, boolean isStream) {
    if (!progress.held.remove(offset)) {
      return;
    }
    progress.pausedUntilMs = System.currentTimeMillis() + RETRY_MS;
    if (isStream) {
      progress.held.forEach(progress.attempts::remove);
      seek(progress, offset);
    } else {
      boolean isDead = progress.attempts.get(offset) >= progress.maxAttempts;
      (isDead ? progress.dead : progress.failed).add(offset);
    }
  }

  private static void seek(Progress progress, int offset) {
    progress.held.clear();
    progress.next = offset;
  }

  private static int redrive(Progress progress) {
    int count = progress.dead.size();
    progress.dead.forEach(progress.attempts::remove);
    progress.failed.addAll(progress.dead);
    progress.dead.clear();
    return count;
  }

  private static Object received(List<Stored> log, int offset, int attempt) {
    Stored stored = log.get(offset);
    var message = new HashMap<String, Object>();
    message.put("value", stored.sent().value());
    message.put("key", stored.sent().key());
    message.put("headers", stored.sent().headers());
    message.put("partition", 0);
    message.put("offset", offset);
    message.put("timestampMs", stored.timestampMs());
    message.put("receipt", Integer.toString(offset));
    message.put("attempt", attempt);
    message.put("replyTo", stored.replyTo());
    return message;
  }

  private void await(int ms) {
    try {
      wait(ms);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CompletionException(interrupted);
    }
  }
}
