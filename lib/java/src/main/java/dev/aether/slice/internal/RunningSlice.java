package dev.aether.slice.internal;

import dev.aether.slice.SliceContext;
import java.util.Map;
import java.util.Objects;

/** The context of one slice, with what its host needs to serve it. */
public final class RunningSlice extends Clients implements SliceContext {
  private final Identity identity;
  private final Object configuration;
  private final Router router;
  private final Callee callee;
  private final MetricValues metrics = new MetricValues();

  public RunningSlice(Platform platform, Identity identity, Object configuration, Router router) {
    super(platform);
    this.identity = identity;
    this.configuration = Objects.requireNonNullElse(configuration, Map.of());
    this.router = router;
    this.callee = new Callee(identity.name());
  }

  @Override
  public Identity identity() {
    return identity;
  }

  @Override
  public <T> T configuration(Class<T> type) {
    return type.cast(
        JsonBinder.STRICT.bind(JsonParser.parse(Json.text(configuration)), type, "config"));
  }

  @Override
  public <T> void export(Class<T> type, T implementation) {
    callee.export(type, implementation);
  }

  @Override
  public Router http() {
    return router;
  }

  @Override
  public MetricValues metrics() {
    return metrics;
  }

  public Callee callee() {
    return callee;
  }
}
