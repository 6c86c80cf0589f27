import dev.aether.slice.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;

/** What `test/support/conformance/probe-slice.ts` is, with the Java library. */
public class ProbeSlice implements Slice, ProbeMethods {
  interface Peer {
    CompletableFuture<Object> echo(Object input);

    CompletableFuture<Double> remaining();

    CompletableFuture<String> large();

    CompletableFuture<Void> slow();
  }

  record Config(String colour, Optional<String> peer) {}

  private SliceContext context;
  private Config config;
  private String peerName;
  private Peer peer;
  private DurableMap<Object> notes;
  private Metrics.Counter calls;
  private CompletableFuture<Double> work;

  @Override
  public void start(SliceContext context) {
    this.context = context;
    config = context.configuration(Config.class);
    peerName = config.peer().orElse("peer");
    peer = context.service(peerName, Peer.class);
    notes = context.map("notes", Object.class);
    calls = context.metrics().counter("probe_calls_total", "Calls of the probe.");
    context.export(ProbeMethods.class, this);
  }

  @Override
  public void stop() {
    System.out.println("the probe has stopped");
  }

  public Object echo(Object input) {
    calls.add(1, Map.of("method", "echo"));
    return input;
  }

  public void nothing() {}

  public void refuse() {
    throw new CallException(CallException.Kind.REFUSED_INPUT, "only 3 are left");
  }

  public void fail() {
    throw new IllegalStateException("secret");
  }

  public String colour() {
    return config.colour();
  }

  public long remaining() {
    return Deadline.remaining().orElseThrow().toMillis();
  }

  public String large() {
    return "语".repeat(2_000_000);
  }

  public void slow() throws InterruptedException {
    Thread.sleep(1_000);
  }

  public CompletableFuture<Object> callEcho(Object input) {
    return peer.echo(input);
  }

  /** The second call is made on another thread than the method's. */
  public CompletableFuture<Double> callRemaining() {
    return peer.echo(1).thenCompose(it -> peer.remaining());
  }

  public String callSlow() {
    return kindOf(context.invoker().service(peerName, Peer.class, Duration.ofMillis(100)).slow());
  }

  public String callUnknown() {
    return kindOf(context.invoker().invoke("nobody", "echo", 1, Object.class));
  }

  public CompletableFuture<Void> callSlowly() {
    return peer.slow();
  }

  public List<String> callLarge() {
    return List.of(peer.slow(), peer.echo(large()), peer.large()).stream()
        .map(ProbeSlice::kindOf)
        .toList();
  }

  /** How many of so many calls at a time have got their own answer. */
  public long callMany(int count) {
    var answers = new ArrayList<CompletableFuture<Boolean>>();
    for (int at = 0; at < count; at++) {
      String text = "call " + at;
      answers.add(peer.echo(text).thenApply(text::equals));
    }
    return answers.stream().filter(CompletableFuture::join).count();
  }

  public void beginWork() {
    Peer patient = context.invoker().service(peerName, Peer.class, Duration.ofDays(365_000));
    work = peer.slow().thenCompose(it -> patient.remaining());
  }

  public CompletableFuture<Double> workRemaining() {
    return work;
  }

  public Optional<String> keepUnder(String key) {
    DurableMap<String> keys = context.map("keys", String.class);
    keys.put(key, key).join();
    return keys.get(key).join();
  }

  public List<Integer> keepInOrder(int count) {
    var reads = new ArrayList<CompletableFuture<Optional<Integer>>>();
    for (int number = 0; number < count; number++) {
      context.map("counts", Integer.class).put("last", number);
      reads.add(context.map("counts", Integer.class).get("last"));
    }
    return reads.stream().map(read -> read.join().orElse(-1)).toList();
  }

  public Object keep(Object input) {
    String version = notes.put("a/last", input).join();
    DurableMap.Entry<Object> found = notes.entry("a/last").join().orElseThrow();
    return found.version().equals(version) ? found.value() : "another version";
  }

  public boolean keepOnce(Object input) {
    return notes.putIfAbsent("a/first", input).join().isPresent();
  }

  public List<Boolean> compete(Object input) {
    String version = notes.put("b", input).join();
    return List.of(
        notes.replace("b", version, 1).join().isPresent(),
        notes.replace("b", version, 2).join().isPresent());
  }

  public List<String> keys() {
    return notes.list("a/").map(DurableMap.Entry::key).toList();
  }

  public boolean forget() {
    notes.remove("a/first").join();
    return notes.get("a/first").join().isEmpty();
  }

  static String kindOf(CompletableFuture<?> call) {
    return call.handle(
            (it, failure) -> failure == null ? "none" : ((CallException) failure).kind().id())
        .join();
  }
}

interface ProbeMethods {
  @Idempotent
  Object echo(Object input);

  void nothing();

  void refuse();

  void fail();

  String colour();

  long remaining();

  String large();

  void slow() throws InterruptedException;

  CompletableFuture<Object> callEcho(Object input);

  CompletableFuture<Double> callRemaining();

  String callSlow();

  String callUnknown();

  CompletableFuture<Void> callSlowly();

  List<String> callLarge();

  long callMany(int count);

  void beginWork();

  CompletableFuture<Double> workRemaining();

  Optional<String> keepUnder(String key);

  List<Integer> keepInOrder(int count);

  Object keep(Object input);

  boolean keepOnce(Object input);

  List<Boolean> compete(Object input);

  List<String> keys();

  boolean forget();
}
