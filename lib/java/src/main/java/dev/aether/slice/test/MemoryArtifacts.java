package dev.aether.slice.test;

import dev.aether.slice.Artifact;
import dev.aether.slice.CallException;
import dev.aether.slice.internal.Platform;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * An in-memory repository for unit tests. Version numbers sort numerically, and qualifiers as text.
 */
final class MemoryArtifacts implements Platform.ArtifactStore {
  private static final String SOURCE = "artifact-repo";
  private static final Pattern NUMBER = Pattern.compile("\\d{1,20}");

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
        .filter(
            artifact ->
                artifact.groupId().equals(groupId) && artifact.artifactId().equals(artifactId))
        .map(Artifact::version)
        .distinct()
        .sorted(Comparator.comparing(MemoryArtifacts::sortKeyOf))
        .toList();
  }

  /**
   * Returns a sort key that compares numbers by value, and orders 1.0-SNAPSHOT before 1.0 and 1.0
   * before 1.0.1. Each number is prefixed with its length. A dash becomes a space, which sorts
   * before the final "!", which sorts before a dot.
   */
  private static String sortKeyOf(String version) {
    return NUMBER
            .matcher(version)
            .replaceAll(number -> (char) ('0' + number.group().length()) + number.group())
            .replace('-', ' ')
        + "!";
  }

  @Override
  public synchronized boolean exists(Artifact artifact) {
    return files.containsKey(artifact);
  }
}
