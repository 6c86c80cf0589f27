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

  record OutgoingMessage(String value, String key, Map<String, String> headers) {}

  /** A request to the service. Only the fields of the requested operation are set. */
  record Request(
      List<OutgoingMessage> messages,
      OutgoingMessage message,
      List<String> receipts,
      Integer max,
      Integer maxAttempts,
      Integer from,
      Integer to,
      Long timeoutMs,
      String replyTo,
      String error) {}

  private record StoredMessage(OutgoingMessage message, long timestampMs, String replyTo) {}

  /** The delivery state of a queue, subscription or group. Messages are identified by offset. */
  private static final class Progress {
    final TreeSet<Integer> unacknowledged = new TreeSet<>();
    final TreeSet<Integer> toRedeliver = new TreeSet<>();
    final TreeSet<Integer> deadLetters = new TreeSet<>();
    final Map<Integer, Integer> attempts = new HashMap<>();
    int nextOffset;
    int maxAttempts = Integer.MAX_VALUE;
    long pausedUntilMs;
  }

  private final Map<String, List<StoredMessage>> logs = new HashMap<>();
  private final Map<String, Progress> consumers = new HashMap<>();
  private final Map<String, Request> replies = new HashMap<>();
  private boolean isClosing;

  synchronized void stopPolls() {
    isClosing = true;
    notifyAll();
  }

  /** Handles a request to a path such as {@code /topics/news/subscriptions/mail/ack}. */
  synchronized Map<String, Object> handle(String path, Request request) {
    String[] parts = path.split("/");
    boolean isStream = parts[1].equals("streams");
    List<StoredMessage> log =
        logs.computeIfAbsent(parts[1] + "/" + parts[2], key -> new ArrayList<>());
    String consumer = path.substring(0, path.lastIndexOf('/'));
    boolean isNew = !consumers.containsKey(consumer);
    Progress progress = consumers.computeIfAbsent(consumer, key -> new Progress());
    String action = parts[parts.length - 1];
    if (!action.equals("receive")) {
      notifyAll();
    }
    switch (action) {
      case "send", "publish", "append" -> {
        return Map.of(
            "positions",
            request.messages().stream().map(message -> add(log, message, null)).toList());
      }
      case "request" -> {
        return sendAndAwaitReply(log, request);
      }
      case "receive" -> {
        return Map.of("messages", receive(log, progress, request, isStream));
      }
      case "read" -> {
        var offsets = IntStream.range(request.from(), log.size()).limit(request.max());
        return Map.of(
            "messages", offsets.mapToObj(offset -> encodeMessage(log, offset, 1)).toList());
      }
      case "dead-letters" -> {
        return Map.of(
            "messages",
            progress.deadLetters.stream().map(offset -> encodeMessage(log, offset, 1)).toList());
      }
      case "redrive" -> {
        return Map.of("count", redrive(progress));
      }
      case "create" -> progress.nextOffset = isNew ? log.size() : progress.nextOffset;
      case "reply" -> replies.put(request.replyTo(), request);
      case "ack" ->
          request.receipts().forEach(id -> progress.unacknowledged.remove(Integer.valueOf(id)));
      case "nack" ->
          request.receipts().forEach(id -> nack(progress, Integer.parseInt(id), isStream));
      case "seek" -> seek(progress, request.to());
      case "extend" -> {
        // Acknowledgements never time out in this broker, so there is nothing to extend.
      }
      default -> throw new IllegalArgumentException("there is no " + path);
    }
    return Map.of();
  }

  private static EventStream.Position add(
      List<StoredMessage> log, OutgoingMessage message, String replyTo) {
    log.add(new StoredMessage(message, System.currentTimeMillis(), replyTo));
    return new EventStream.Position(0, log.size() - 1);
  }

  private Map<String, Object> sendAndAwaitReply(List<StoredMessage> log, Request request) {
    String id = UUID.randomUUID().toString();
    add(log, request.message(), id);
    long deadlineMs = System.currentTimeMillis() + request.timeoutMs();
    while (!replies.containsKey(id)) {
      if (isClosing || System.currentTimeMillis() >= deadlineMs) {
        throw new CallException(CallException.Kind.TIMEOUT, "messaging", "no consumer replied");
      }
      await(POLL_MS);
    }
    Request reply = replies.remove(id);
    if (reply.error() != null) {
      throw new CallException(CallException.Kind.FAILED, "messaging", reply.error());
    }
    return Map.of("message", reply.message());
  }

  private List<Object> receive(
      List<StoredMessage> log, Progress progress, Request request, boolean isStream) {
    progress.maxAttempts = Objects.requireNonNullElse(request.maxAttempts(), Integer.MAX_VALUE);
    var messages = new ArrayList<Object>();
    boolean isPaused = System.currentTimeMillis() < progress.pausedUntilMs;
    boolean isPartitionBusy = isStream && !progress.unacknowledged.isEmpty();
    while (!isClosing && !isPaused && !isPartitionBusy && messages.size() < request.max()) {
      if (progress.toRedeliver.isEmpty() && progress.nextOffset >= log.size()) {
        break;
      }
      int offset =
          progress.toRedeliver.isEmpty() ? progress.nextOffset++ : progress.toRedeliver.pollFirst();
      progress.unacknowledged.add(offset);
      messages.add(encodeMessage(log, offset, progress.attempts.merge(offset, 1, Integer::sum)));
    }
    if (messages.isEmpty()) {
      await(isClosing ? 1 : POLL_MS);
    }
    return messages;
  }

  private static void nack(Progress progress, int offset, boolean isStream) {
    if (!progress.unacknowledged.remove(offset)) {
      return;
    }
    progress.pausedUntilMs = System.currentTimeMillis() + RETRY_MS;
    if (isStream) {
      progress.unacknowledged.forEach(progress.attempts::remove);
      seek(progress, offset);
    } else {
      boolean isDead = progress.attempts.get(offset) >= progress.maxAttempts;
      (isDead ? progress.deadLetters : progress.toRedeliver).add(offset);
    }
  }

  private static void seek(Progress progress, int offset) {
    progress.unacknowledged.clear();
    progress.nextOffset = offset;
  }

  private static int redrive(Progress progress) {
    int count = progress.deadLetters.size();
    progress.deadLetters.forEach(progress.attempts::remove);
    progress.toRedeliver.addAll(progress.deadLetters);
    progress.deadLetters.clear();
    return count;
  }

  private static Object encodeMessage(List<StoredMessage> log, int offset, int attempt) {
    StoredMessage stored = log.get(offset);
    var message = new HashMap<String, Object>();
    message.put("value", stored.message().value());
    message.put("key", stored.message().key());
    message.put("headers", stored.message().headers());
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
