package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Sends an instance's outgoing calls. Calls to instances on the same machine are direct, so that a
 * busy or restarting node does not affect them. All other calls go through the node.
 */
final class CallClient {
  /** Retry delay. It is short because a restarted node listens again in less than a second. */
  private static final int RETRY_MS = 50;

  /** Upper limit of the reconnect delay, which doubles after each failed attempt. */
  private static final int RETRY_MS_MAX = 1_000;

  /** Limit on the calls that wait for a link to the node, each on a virtual thread. */
  private static final int WAITING_MAX = 16_384;

  private final HttpClient node;
  private final Semaphore waitingPermits = new Semaphore(WAITING_MAX);
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private Map<Integer, LocalInstance> instancesByPort = Map.of();
  private volatile Map<String, List<LocalInstance>> instancesByService = Map.of();
  private volatile Link nodeLink;

  /** The failure that a call receives if it cannot be sent to the node. */
  private volatile Outcome nodeFailure =
      Outcome.unsent(CallException.Kind.NO_INSTANCE, "the node is not responding");

  /** Completes when the next attempt to connect to the node has succeeded or failed. */
  private volatile CompletableFuture<Void> nextAttempt = new CompletableFuture<>();

  private volatile Runnable reconnectListener = () -> {};
  private volatile boolean isClosed;

  CallClient(HttpClient node) {
    this.node = node;
  }

  /**
   * Sets a listener that runs after each reconnection, since a restarted node may have lost this
   * instance's state.
   */
  void onReconnect(Runnable listener) {
    reconnectListener = listener;
    start();
  }

  void call(
      String service, String method, byte[] input, long deadlineNanos, Consumer<Outcome> callback) {
    start();
    String name = service + "/" + method;
    if (!Frame.isValidName(name)) {
      String reason = "slice and method names must be ASCII, at most 255 characters in total";
      callback.accept(Outcome.unsent(CallException.Kind.UNKNOWN, reason));
      return;
    }
    var links = new ArrayList<Link>();
    for (LocalInstance instance : instancesByService.getOrDefault(service, List.of())) {
      Link link = instance.link();
      if (link != null) {
        links.add(link);
      }
    }
    callOneOf(links, new Call(name, method, input, deadlineNanos, callback));
  }

  private record Call(
      String name, String method, byte[] input, long deadlineNanos, Consumer<Outcome> callback) {}

  /**
   * Tries the links one at a time, and removes each from the list. Calls the node when no link is
   * left.
   */
  private void callOneOf(List<Link> links, Call call) {
    if (Threads.msUntil(call.deadlineNanos()) == 0) {
      call.callback().accept(Outcome.TIMED_OUT);
      return;
    }
    if (links.isEmpty()) {
      if (!callNode(call)) {
        awaitNode(call);
      }
      return;
    }
    Consumer<Outcome> retryOrComplete =
        outcome -> {
          if (outcome.shouldTryAnotherInstance()) {
            callOneOf(links, call);
          } else {
            call.callback().accept(outcome);
          }
        };
    if (!links
        .remove(pickLessLoaded(links))
        .call(call.method(), call.input(), call.deadlineNanos(), retryOrComplete)) {
      callOneOf(links, call);
    }
  }

  /**
   * Returns the index of the less loaded of two randomly chosen links. Always choosing the least
   * loaded link would send every caller to the same instance.
   */
  private static int pickLessLoaded(List<Link> links) {
    int first = ThreadLocalRandom.current().nextInt(links.size());
    int second = (first + 1) % links.size();
    return links.get(second).load() < links.get(first).load() ? second : first;
  }

  /** Sends a call through the node. Returns false if no link to the node is open. */
  private boolean callNode(Call call) {
    Link link = nodeLink;
    return link != null
        && link.call(call.name(), call.input(), call.deadlineNanos(), call.callback());
  }

  private void awaitNode(Call call) {
    if (!waitingPermits.tryAcquire()) {
      String reason = WAITING_MAX + " calls are waiting for the node";
      call.callback().accept(Outcome.unsent(CallException.Kind.OVERLOADED, reason));
      return;
    }
    Threads.start(
        "aether-call",
        () -> {
          callNodeWithRetries(call);
          waitingPermits.release();
        });
  }

  private void callNodeWithRetries(Call call) {
    for (var attempt = nextAttempt; !callNode(call); attempt = nextAttempt) {
      Outcome lastFailure = nodeFailure;
      int waitMs = Threads.msUntil(call.deadlineNanos());
      if (isClosed || !lastFailure.mayRepeat() || waitMs == 0) {
        call.callback().accept(lastFailure);
        return;
      }
      attempt.copy().completeOnTimeout(null, waitMs, TimeUnit.MILLISECONDS).join();
    }
  }

  private void start() {
    if (!isStarted.get() && isStarted.compareAndSet(false, true)) {
      Threads.startPlatform("aether-node", this::stayConnected);
    }
  }

  /**
   * Keeps a connection to the node open even when there are no calls, because the node uses it to
   * report the local instances.
   */
  private void stayConnected() {
    int retryMs = RETRY_MS;
    while (!isClosed) {
      try {
        HttpClient.Upgrade upgrade = node.upgrade("GET", "/api/v1/call");
        nodeFailure = failureForStatus(upgrade.status());
        if (upgrade.status() == 101) {
          retryMs = RETRY_MS;
          runNodeLink(new Link(upgrade));
        }
      } catch (IOException failure) {
        nodeFailure =
            Outcome.unsent(CallException.Kind.NO_INSTANCE, "the node: " + failure.getMessage());
      }
      endAttempt();
      Threads.sleep(retryMs);
      retryMs = Math.min(2 * retryMs, RETRY_MS_MAX);
    }
  }

  private synchronized void endAttempt() {
    CompletableFuture<Void> ended = nextAttempt;
    nextAttempt = new CompletableFuture<>();
    ended.complete(null);
  }

  /** Uses a new link to the node, and blocks until the link closes. */
  private void runNodeLink(Link link) {
    if (nodeLink != null) {
      Threads.start("aether-reconnect", reconnectListener);
    }
    nodeLink = link;
    endAttempt();
    if (isClosed) {
      link.closeWhenIdle();
    }
    link.run(json -> updateInstances(Json.read(json, Map.class)));
  }

  private static Outcome failureForStatus(int status) {
    return status == 401 || status == 403
        ? Outcome.failed(CallException.Kind.FORBIDDEN, "the node rejected the token", false)
        : Outcome.unsent(CallException.Kind.NO_INSTANCE, "the node is not ready for calls");
  }

  /** Replaces the local instances, and closes the links to instances that are no longer listed. */
  private synchronized void updateInstances(Map<?, ?> portsByService) {
    var previous = new HashMap<>(instancesByPort);
    var current = new HashMap<Integer, LocalInstance>();
    var byService = new HashMap<String, List<LocalInstance>>();
    portsByService.forEach(
        (service, ports) -> {
          var instances = new ArrayList<LocalInstance>();
          for (int port : Json.convert(ports, int[].class)) {
            instances.add(
                current.computeIfAbsent(
                    port, newPort -> previous.getOrDefault(newPort, new LocalInstance(newPort))));
          }
          byService.put(service.toString(), instances);
        });
    instancesByService = byService;
    instancesByPort = current;
    previous.keySet().removeAll(current.keySet());
    previous.values().forEach(LocalInstance::close);
  }

  void close() {
    isClosed = true;
    endAttempt();
    updateInstances(Map.of());
    if (nodeLink != null) {
      nodeLink.closeWhenIdle();
    }
  }
}
