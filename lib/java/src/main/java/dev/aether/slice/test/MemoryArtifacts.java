package dev.aether.slice.test;

import dev.aether.slice.Artifact;
import dev.aether.slice.CallException;
import dev.aether.slice.internal.Platform;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A repository of a unit test. Versions are listed in the order in which they were deployed. */
final class MemoryArtifacts implements Platform.ArtifactStore {
  private static final String SOURCE = "artifact-repo";

  private final Map<Artifact, byte[]> files = new LinkedHashMap<>();

  @Override
  public synchronized void deploy(Artifact artifact, byte[] content) {
    boolean isChanged = exists(artifact) && !Arrays.equals(files.get(artifact), content);
    if (isChanged && !artifact.version().endsWith("-SNAPSHOT")) {
      String reason = artifact + " exists, and a release is never replaced";
      throw new CallException(CallException.Kind.REFUSED_INPUT, SOURCE, reason);
    }
    files.put(artifact, content.clone());
  }

  @Override
  public synchronized byte[] resolve(Artifact artifact) {
    if (!exists(artifact)) {
      throw new CallException(CallException.Kind.UNKNOWN, SOURCE, "there is no " + artifact);
    }
    return files.get(artifact).clone();
  }

  @Override
  public synchronized List<String> versions(String groupId, String artifactId) {
    return files.keySet().stream()
        .filter(it -> it.groupId().equals(groupId) && it.artifactId().equals(artifactId))
        .filter(it -> it.extension().equals("pom"))
        .map(Artifact::version)
        .toList();
  }

  @Override
  public synchronized boolean exists(Artifact artifact) {
    return files.containsKey(artifact);
  }
}
