package dev.aether.slice;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A client for the cluster's Maven repository, with the permissions of the blueprint or token. */
public interface ArtifactRepository {
  /** Stores a file. A release is never replaced, but deploying identical bytes again succeeds. */
  CompletableFuture<Void> deploy(Artifact artifact, byte[] content);

  /**
   * Returns the content of a file. Fails with {@link CallException.Kind#UNKNOWN} if the file does
   * not exist.
   */
  CompletableFuture<byte[]> resolve(Artifact artifact);

  /** Returns the versions that have at least one deployed file, in ascending order. */
  CompletableFuture<List<String>> versions(String groupId, String artifactId);

  /** Reports whether the file exists. */
  CompletableFuture<Boolean> exists(Artifact artifact);
}
