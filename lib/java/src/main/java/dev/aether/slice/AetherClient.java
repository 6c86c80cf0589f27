package dev.aether.slice;

import dev.aether.slice.internal.Clients;
import dev.aether.slice.internal.NodePlatform;
import java.net.URI;

/**
 * The platform for a program that is not a slice, such as a Spring Boot service. Make one and share
 * it; connections are opened on first use.
 */
public interface AetherClient extends Aether, AutoCloseable {
  /**
   * For a program that Aether runs, with the rights and the data of its blueprint.
   *
   * @throws IllegalStateException when the variable {@code AETHER_URL} is not set
   */
  static AetherClient connect() {
    return new Clients(NodePlatform.of(System.getenv()));
  }

  /**
   * For a program elsewhere, with the rights of a token. It has calls and artifacts; maps, caches
   * and messages belong to blueprints.
   */
  static AetherClient connect(URI node, String token) {
    return new Clients(NodePlatform.remote(node, token));
  }

  /** Ends its consumers, and closes its connections. */
  @Override
  void close();
}
