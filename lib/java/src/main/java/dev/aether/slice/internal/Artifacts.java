package dev.aether.slice.internal;

import dev.aether.slice.Artifact;
import dev.aether.slice.ArtifactRepository;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Runs the blocking operations of an artifact store in the background. */
record Artifacts(Platform.ArtifactStore store) implements ArtifactRepository {
  static final String SOURCE = "artifact-repo";

  @Override
  public CompletableFuture<Void> deploy(Artifact artifact, byte[] content) {
    return Operation.runAsync(SOURCE, () -> store.deploy(artifact, content));
  }

  @Override
  public CompletableFuture<byte[]> resolve(Artifact artifact) {
    return Operation.async(SOURCE, () -> store.resolve(artifact));
  }

  @Override
  public CompletableFuture<List<String>> versions(String groupId, String artifactId) {
    return Operation.async(SOURCE, () -> store.versions(groupId, artifactId));
  }

  @Override
  public CompletableFuture<Boolean> exists(Artifact artifact) {
    return Operation.async(SOURCE, () -> store.exists(artifact));
  }
}
