package dev.aether.slice.internal;

import dev.aether.slice.HttpRouting;
import dev.aether.slice.SliceContext;
import java.util.Map;
import java.util.Objects;

/** The context of a running slice, plus the state that its host needs to serve it. */
public final class RunningSlice extends Clients implements SliceContext {
  final SliceRoutes routes;
  private final Identity identity;
  private final Object configuration;
  private final TypedJson json;
  private final Callee callee;
  private final MetricValues metrics = new MetricValues();

  public RunningSlice(
      Platform platform, TypedJson json, Identity identity, Object configuration, Router router) {
    super(platform, json);
    this.json = json;
    this.identity = identity;
    this.configuration = Objects.requireNonNullElse(configuration, Map.of());
    this.routes = new SliceRoutes(router, json);
    this.callee = new Callee(identity.name(), json);
  }

  @Override
  public Identity identity() {
    return identity;
  }

  @Override
  public <T> T configuration(Class<T> type) {
    json.declareRead("config", type);
    return json.read(Json.text(configuration), type, "config");
  }

  @Override
  public <T> void export(Class<T> type, T implementation) {
    callee.export(type, implementation);
  }

  @Override
  public HttpRouting http() {
    return routes;
  }

  @Override
  public MetricValues metrics() {
    return metrics;
  }

  public Callee callee() {
    return callee;
  }
}
