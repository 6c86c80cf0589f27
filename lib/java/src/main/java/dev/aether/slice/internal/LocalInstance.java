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
  private final AtomicBoolean isTried = new AtomicBoolean();
  private volatile Link link;
  private volatile boolean isGone;

  LocalInstance(int port) {
    this.port = port;
  }

  /**
   * Returns the open link. If there is none, starts connecting in the background and returns null.
   */
  Link link() {
    Link known = link;
    if (known != null && known.isOpen()) {
      return known;
    }
    if (isTried.compareAndSet(false, true)) {
      Threads.start("aether-link", this::connect);
    }
    return null;
  }

  void close() {
    isGone = true;
    if (link != null) {
      link.finish();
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
      if (isGone) {
        link.finish();
      }
      link.run(ports -> {});
    } catch (IOException refused) {
      Threads.sleep(RETRY_MS);
    }
    isTried.set(isGone);
  }
}
