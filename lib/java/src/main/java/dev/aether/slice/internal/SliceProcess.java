package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.Route;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Runs one slice in this process, from startup until SIGTERM. */
public final class SliceProcess {
  /** Interval between metric reports. Prometheus usually scrapes every 15 s. */
  private static final int REPORT_MS = 5_000;

  private static final int RETRY_MS = 100;

  /** Number of failed attempts after which the reason for the wait is logged. */
  private static final int PATIENCE = 50;

  /**
   * Statuses that are final. Any other status is retried, because it means that the node does not
   * have the instance or the cluster state yet.
   */
  private static final Set<Integer> DECIDED = Set.of(200, 204, 400, 403, 409);

  /** A startup error that is reported without a stack trace. */
  public static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Refused(String message) {
      super(message);
    }
  }

  private record Published(
      String method, String path, String host, Long timeoutMs, Long bodyBytesMax) {}

  private final NodePlatform platform;

  private SliceProcess(NodePlatform platform) {
    this.platform = platform;
  }

  /** Runs a slice, and blocks until the process shuts down. */
  public static void run(Slice slice, Map<String, String> env) throws Exception {
    String host = env.getOrDefault("HOST", "127.0.0.1");
    var address = new InetSocketAddress(host, Integer.parseInt(env.get("PORT")));
    new SliceProcess(NodePlatform.of(env)).run(slice, address);
  }

  private void run(Slice slice, InetSocketAddress address) throws Exception {
    NodePlatform.Self self = Json.read(insist("GET", "", null), NodePlatform.Self.class);
    var identity = new SliceContext.Identity(self.name(), self.artifact(), self.digest());
    var router = new Router(this::publish);
    var json = new TypedJson(slice.jsonCodec());
    var context = new RunningSlice(platform, json, identity, self.configuration(), router);
    slice.start(context);
    try {
      router.publish();
    } catch (CallException refused) {
      throw new Refused("its routes were rejected by " + refused.getMessage());
    }
    var server = new HttpServer(address, router, context.callee());
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(slice, context, server)));
    Threads.start("aether-reports", () -> report(context, router));
    server.run();
  }

  private static void stop(Slice slice, RunningSlice context, HttpServer server) {
    try {
      Thread consumers = Threads.start("aether-stop", context::endConsumers);
      server.close(CurrentCall.endOf(Shutdown.DRAIN_TIME));
      consumers.join();
      slice.stop();
    } catch (Exception failure) {
      Log.failure("stop", failure);
    }
  }

  private void publish(List<Route> routes) {
    var published = new ArrayList<Published>();
    for (Route it : routes) {
      Long timeoutMs = it.timeout() == null ? null : it.timeout().toMillis();
      published.add(new Published(it.method(), it.path(), it.host(), timeoutMs, it.maxBodyBytes()));
    }
    insist("PUT", "/routes", Json.bytes(Map.of("routes", published)));
  }

  /**
   * Sends a request about this instance, and retries indefinitely until the node returns a final
   * status.
   */
  private byte[] insist(String method, String path, byte[] body) {
    var ask = new HttpClient.Ask("the node", method, platform.selfPath() + path, body);
    for (int attempt = 1; ; attempt++) {
      HttpClient.Answer answer = null;
      String reason;
      try {
        answer = platform.node.ask(ask);
        reason = answer.status() < 300 ? "" : answer.detail();
      } catch (CallException away) {
        reason = away.getMessage();
      }
      if (answer != null && DECIDED.contains(answer.status())) {
        if (answer.status() >= 300) {
          throw answer.failure("the node");
        }
        return answer.body();
      }
      if (attempt == PATIENCE) {
        Log.warn("waiting for the node: " + reason);
      }
      Threads.sleep(RETRY_MS);
    }
  }

  /**
   * Reports metrics periodically, and publishes the routes again after each reconnection. A node
   * loses both when it restarts.
   */
  private void report(RunningSlice context, Router router) {
    platform.calls.onReconnect(router::publish);
    while (true) {
      Threads.sleep(REPORT_MS);
      List<Object> metrics = context.metrics().report();
      if (!metrics.isEmpty()) {
        send(metrics);
      }
    }
  }

  private void send(List<Object> metrics) {
    try {
      String path = platform.selfPath() + "/metrics";
      var answer =
          platform.node.ask(new HttpClient.Ask("the node", "PUT", path, Json.bytes(metrics)));
      if (answer.status() == 400) {
        Log.warn("the node did not accept the metrics: " + answer.detail());
      }
    } catch (CallException away) {
      // The next report includes these metrics.
    }
  }
}
