package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Sends an instance's outgoing calls. Calls to instances on the same machine are direct, so that a
 * busy or restarting node does not affect them. All other calls go through the node.
 */
final class CallClient {
  /** Retry delay. It is short because a restarted node listens again in less than a second. */
  private static final int RETRY_MS = 50;

  private static final int PAUSE_MS_MAX = 1_000;

  private final HttpClient node;
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private Map<Integer, LocalInstance> instances = Map.of();
  private volatile Map<String, List<LocalInstance>> local = Map.of();
  private volatile Link link;
  private volatile Outcome refusal =
      Outcome.unsent(CallException.Kind.NO_INSTANCE, "the node is not responding");
  private volatile Runnable reconnected = () -> {};
  private volatile boolean isClosed;

  CallClient(HttpClient node) {
    this.node = node;
  }

  /**
   * Sets a listener that runs after each reconnection, since a restarted node may have lost this
   * instance's state.
   */
  void onReconnect(Runnable listener) {
    reconnected = listener;
    start();
  }

  void call(String service, String method, byte[] input, long endNanos, Consumer<Outcome> answer) {
    start();
    String name = service + "/" + method;
    if (!Frame.isName(name)) {
      String reason = "slice and method names must be ASCII, at most 255 characters in total";
      answer.accept(Outcome.unsent(CallException.Kind.UNKNOWN, reason));
      return;
    }
    var links = new ArrayList<Link>();
    for (LocalInstance instance : local.getOrDefault(service, List.of())) {
      Link open = instance.link();
      if (open != null) {
        links.add(open);
      }
    }
    callOneOf(links, new Call(name, method, input, endNanos, answer));
  }

  private record Call(
      String name, String method, byte[] input, long endNanos, Consumer<Outcome> answer) {}

  private void callOneOf(List<Link> links, Call call) {
    if (Threads.msUntil(call.endNanos()) == 0) {
      call.answer().accept(Outcome.LATE);
      return;
    }
    if (links.isEmpty()) {
      if (!callNode(call)) {
        Threads.IO.execute(() -> callNodeWhenBack(call));
      }
      return;
    }
    Consumer<Outcome> answer =
        outcome -> {
          if (outcome.isWorthAnother()) {
            callOneOf(links, call);
          } else {
            call.answer().accept(outcome);
          }
        };
    if (!links
        .remove(lessLoaded(links))
        .call(call.method(), call.input(), call.endNanos(), answer)) {
      callOneOf(links, call);
    }
  }

  /**
   * Returns the index of the less loaded of two randomly chosen links. Always choosing the least
   * loaded link would send every caller to the same instance.
   */
  private static int lessLoaded(List<Link> links) {
    int first = ThreadLocalRandom.current().nextInt(links.size());
    int second = (first + 1) % links.size();
    return links.get(second).load() < links.get(first).load() ? second : first;
  }

  private boolean callNode(Call call) {
    Link known = link;
    return known != null && known.call(call.name(), call.input(), call.endNanos(), call.answer());
  }

  private void callNodeWhenBack(Call call) {
    while (!callNode(call)) {
      Outcome last = refusal;
      if (isClosed || !last.mayRepeat() || Threads.msUntil(call.endNanos()) == 0) {
        call.answer().accept(last);
        return;
      }
      Threads.sleep(link == null ? 5 : RETRY_MS);
    }
  }

  private void start() {
    if (!isStarted.get() && isStarted.compareAndSet(false, true)) {
      Threads.start("aether-node", this::stayConnected);
    }
  }

  /**
   * Keeps a connection to the node open even when there are no calls, because the node uses it to
   * report the local instances.
   */
  private void stayConnected() {
    int pauseMs = RETRY_MS;
    while (!isClosed) {
      try {
        HttpClient.Upgrade upgrade = node.upgrade("GET", "/api/v1/call");
        refusal = refusalOf(upgrade.status());
        if (upgrade.status() == 101) {
          pauseMs = RETRY_MS;
          follow(new Link(upgrade));
        }
      } catch (IOException away) {
        refusal = Outcome.unsent(CallException.Kind.NO_INSTANCE, "the node: " + away.getMessage());
      }
      Threads.sleep(pauseMs);
      pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
    }
  }

  private void follow(Link connected) {
    if (link != null) {
      Threads.CALLBACKS.execute(reconnected);
    }
    link = connected;
    if (isClosed) {
      connected.finish();
    }
    connected.run(json -> usePorts(Json.read(json, Map.class)));
  }

  private static Outcome refusalOf(int status) {
    return status == 401 || status == 403
        ? Outcome.failed(CallException.Kind.FORBIDDEN, "the node rejected the token", false)
        : Outcome.unsent(CallException.Kind.NO_INSTANCE, "the node is not ready for calls");
  }

  private synchronized void usePorts(Map<?, ?> portsByService) {
    var before = new HashMap<>(instances);
    var now = new HashMap<Integer, LocalInstance>();
    var byService = new HashMap<String, List<LocalInstance>>();
    portsByService.forEach(
        (service, ports) -> {
          var found = new ArrayList<LocalInstance>();
          for (int port : Json.convert(ports, int[].class)) {
            found.add(
                now.computeIfAbsent(port, it -> before.getOrDefault(it, new LocalInstance(it))));
          }
          byService.put(service.toString(), found);
        });
    local = byService;
    instances = now;
    before.keySet().removeAll(now.keySet());
    before.values().forEach(LocalInstance::close);
  }

  void close() {
    isClosed = true;
    usePorts(Map.of());
    if (link != null) {
      link.finish();
    }
  }
}
