package dev.aether.slice.internal;

import java.io.IOException;
import java.net.URI;
import java.util.concurrent.atomic.AtomicBoolean;

/** An instance on this machine. Calls to it go through the node until a direct link is open. */
final class LocalInstance {
  /**
   * Reconnect delay. An instance that refuses connections has crashed, and the node will soon
   * report that.
   */
  private static final int RETRY_MS = 500;

  private final int port;

  /** Whether a connection attempt has started. It is reset when another attempt is allowed. */
  private final AtomicBoolean isConnectStarted = new AtomicBoolean();

  private volatile Link link;
  private volatile boolean isClosed;

  LocalInstance(int port) {
    this.port = port;
  }

  /**
   * Returns the open link. If there is none, starts connecting in the background and returns null.
   */
  Link link() {
    Link current = link;
    if (current != null && current.isOpen()) {
      return current;
    }
    if (isConnectStarted.compareAndSet(false, true)) {
      Threads.startPlatform("aether-link", this::connect);
    }
    return null;
  }

  void close() {
    isClosed = true;
    if (link != null) {
      link.closeWhenIdle();
    }
  }

  private void connect() {
    try {
      var client = new HttpClient(URI.create("http://127.0.0.1:" + port), "", false);
      HttpClient.Upgrade upgrade = client.upgrade("OPTIONS", "*");
      if (upgrade.status() != 101) {
        // The instance supports only HTTP, so calls to it continue to go through the node.
        return;
      }
      link = new Link(upgrade);
      if (isClosed) {
        link.closeWhenIdle();
      }
      link.run(ports -> {});
    } catch (IOException failure) {
      Threads.sleep(RETRY_MS);
    }
    // Allow another attempt, unless the instance has been removed.
    isConnectStarted.set(isClosed);
  }
}
