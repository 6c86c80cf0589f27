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
  private static final int REPORT_INTERVAL_MS = 5_000;

  private static final int RETRY_MS = 100;

  /** Number of failed attempts after which the reason for the wait is logged. */
  private static final int ATTEMPTS_BEFORE_WARNING = 50;

  /**
   * Statuses that are final. Any other status is retried, because it means that the node does not
   * have the instance or the cluster state yet.
   */
  private static final Set<Integer> FINAL_STATUSES = Set.of(200, 204, 400, 403, 409);

  /** A startup error that is reported without a stack trace. */
  public static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Refused(String message) {
      super(message);
    }
  }

  private record PublishedRoute(
      String method, String path, String host, Long timeoutMs, Long bodyBytesMax) {}

  private final NodePlatform platform;

  private SliceProcess(NodePlatform platform) {
    this.platform = platform;
  }

  /** Runs a slice, and blocks until the process shuts down. */
  public static void run(Slice slice, Map<String, String> env) throws Exception {
    String host = env.getOrDefault("HOST", "127.0.0.1");
    var address = new InetSocketAddress(host, Integer.parseInt(env.get("PORT")));
    new SliceProcess(NodePlatform.ofSlice(env)).run(slice, address);
  }

  private void run(Slice slice, InetSocketAddress address) throws Exception {
    NodePlatform.Self self = Json.read(sendUntilFinal("GET", "", null), NodePlatform.Self.class);
    var identity = new SliceContext.Identity(self.name(), self.artifact(), self.digest());
    var router = new Router(this::publish);
    var json = new TypedJson(slice.jsonCodec());
    var context = new RunningSlice(platform, json, identity, self.configuration(), router);
    slice.start(context);
    try {
      router.publish();
    } catch (CallException failure) {
      throw new Refused("its routes were rejected by " + failure.getMessage());
    }
    var server = new HttpServer(address, router, context);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(slice, context, server)));
    Threads.startPlatform("aether-reports", () -> report(context, router));
    server.run();
  }

  private static void stop(Slice slice, RunningSlice context, HttpServer server) {
    try {
      Thread stopThread = Threads.startPlatform("aether-stop", context::endConsumers);
      server.close(CurrentCall.deadlineAfter(Shutdown.DRAIN_TIME));
      stopThread.join();
      slice.stop();
    } catch (Exception failure) {
      Log.failure("stop", failure);
    }
  }

  private void publish(List<Route> routes) {
    var published = new ArrayList<PublishedRoute>();
    for (Route route : routes) {
      Long timeoutMs = route.timeout() == null ? null : route.timeout().toMillis();
      published.add(
          new PublishedRoute(
              route.method(), route.path(), route.host(), timeoutMs, route.maxBodyBytes()));
    }
    sendUntilFinal("PUT", "/routes", Json.bytes(Map.of("routes", published)));
  }

  /**
   * Sends a request about this instance, and retries indefinitely until the node returns a final
   * status.
   */
  private byte[] sendUntilFinal(String method, String path, byte[] body) {
    var request = new HttpClient.Request("the node", method, platform.selfPath() + path, body);
    for (int attempt = 1; ; attempt++) {
      HttpClient.Response response = null;
      String reason;
      try {
        response = platform.node.send(request);
        reason = response.status() < 300 ? "" : response.detail();
      } catch (CallException failure) {
        reason = failure.getMessage();
      }
      if (response != null && FINAL_STATUSES.contains(response.status())) {
        if (response.status() >= 300) {
          throw response.failure("the node");
        }
        return response.body();
      }
      if (attempt == ATTEMPTS_BEFORE_WARNING) {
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
      Threads.sleep(REPORT_INTERVAL_MS);
      List<Object> metrics = context.metrics().report();
      if (!metrics.isEmpty()) {
        sendMetrics(metrics);
      }
    }
  }

  private void sendMetrics(List<Object> metrics) {
    try {
      String path = platform.selfPath() + "/metrics";
      var response =
          platform.node.send(new HttpClient.Request("the node", "PUT", path, Json.bytes(metrics)));
      if (response.status() == 400) {
        Log.warn("the node did not accept the metrics: " + response.detail());
      }
    } catch (CallException ignored) {
      // The next report includes these metrics.
    }
  }
}
