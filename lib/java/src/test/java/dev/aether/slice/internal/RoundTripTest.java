package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Types are composed at random: each is refused when it is declared, or comes back equal. */
class RoundTripTest {
  record Box<T>(T content, List<? extends T> more) {}

  record Index<K, V>(Map<K, V> entries) {}

  record Tree(String name, List<Tree> children) {}

  record Card(String number) {}

  sealed interface Payment {}

  sealed interface Credit extends Payment {}

  record Cash(Currency type) implements Payment {}

  record Invoice(YearMonth due) implements Credit {}

  record Split(List<Payment> parts) implements Payment, Credit {}

  sealed interface Result<E, T> {}

  record Ok<T, E>(T value, List<Result<E, T>> earlier) implements Result<E, T> {}

  record Failed<E, T>(E error) implements Result<E, T> {}

  sealed interface Size {}

  enum Small implements Size {}

  sealed interface Twins {
    record Card() implements Twins {}

    sealed interface Inner extends Twins {
      record Card() implements Inner {}
    }
  }

  sealed interface Batch<T> {}

  record Many<U>(U item) implements Batch<List<U>> {}

  abstract static class Animal {}

  static class Money {
    Money(int cents) {}
  }

  static class Base<T> {
    T id;
  }

  static class Linked<K, N> extends Base<List<K>> {
    N next;
  }

  static class Inherits extends Linked<Card, Inherits> {}

  static class Shadows extends Base<Object> {
    String id;
  }

  private record Generic(Class<?> getRawType, Type... getActualTypeArguments)
      implements ParameterizedType {
    @Override
    public Type getOwnerType() {
      return null;
    }

    @Override
    public String toString() {
      return getRawType.getSimpleName() + Arrays.toString(getActualTypeArguments);
    }
  }

  /** {@code values} is null for a type that has to be refused. */
  private record Sample(Type type, Supplier<Object> values) {
    boolean isScalar() {
      return type instanceof Class<?> it && Comparable.class.isAssignableFrom(it);
    }
  }

  private static final List<Class<?>> UNFIT =
      List.of(
          Size.class,
          Twins.class,
          Animal.class,
          Money.class,
          Shadows.class,
          Date.class,
          AtomicInteger.class,
          CharSequence.class,
          OptionalInt.class);

  private static final String DATE_TIME =
      "\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?(Z|[+-]\\d\\d:\\d\\d)\"";

  private static final Invoice INVOICE = new Invoice(YearMonth.of(2027, 1));

  private final Random random = new Random(Long.getLong("seed", 1));

  private final List<Sample> leaves =
      List.of(
          new Sample(String.class, this::text),
          new Sample(Character.class, () -> (char) random.nextInt()),
          new Sample(Boolean.class, random::nextBoolean),
          new Sample(Byte.class, () -> (byte) random.nextInt()),
          new Sample(Short.class, () -> (short) random.nextInt()),
          new Sample(Integer.class, random::nextInt),
          new Sample(Long.class, () -> oneOf(Long.MIN_VALUE, 0L, random.nextLong())),
          new Sample(
              Float.class, () -> oneOf(-0f, Float.MAX_VALUE, Float.MIN_VALUE, random.nextFloat())),
          new Sample(
              Double.class,
              () -> oneOf(-0d, Double.MAX_VALUE, Double.MIN_VALUE, random.nextGaussian())),
          new Sample(BigInteger.class, () -> new BigInteger(90, random).negate()),
          new Sample(
              BigDecimal.class,
              () -> BigDecimal.valueOf(random.nextLong(), random.nextInt(-30, 30))),
          new Sample(DayOfWeek.class, () -> oneOf(DayOfWeek.values())),
          new Sample(UUID.class, () -> new UUID(random.nextLong(), random.nextLong())),
          new Sample(URI.class, () -> URI.create("urn:item:" + random.nextInt())),
          new Sample(Duration.class, () -> Duration.ofNanos(random.nextLong())),
          new Sample(Instant.class, () -> time().toInstant()),
          new Sample(LocalDate.class, () -> time().toLocalDate()),
          new Sample(LocalTime.class, () -> time().toLocalTime()),
          new Sample(LocalDateTime.class, () -> time().toLocalDateTime()),
          new Sample(OffsetDateTime.class, this::time),
          new Sample(
              YearMonth.class, () -> YearMonth.of(random.nextInt(-20_000, 20_000), oneOf(1, 12))),
          new Sample(Payment.class, () -> oneOf(cash(), new Split(List.of(cash(), INVOICE)))),
          new Sample(Tree.class, () -> new Tree(text(), List.of(new Tree(null, List.of())))));

  @Test
  void refusesATypeOrReturnsItsValuesEqual() {
    int accepted = 0;
    for (int round = 0; round < 3_000; round++) {
      Sample sample = sample(3);
      Type type = sample.type();
      if (sample.values() == null) {
        assertThrows(IllegalArgumentException.class, () -> declare(type), type::toString);
        continue;
      }
      declare(type);
      Object value = sample.values().get();
      byte[] json = Json.bytes(value);
      Object back = Json.read(json, type);
      assertEquals(value, back, type::toString);
      assertTrue(JsonBinder.rawOf(type).isInstance(back), type::toString);
      assertEquals(null, JsonDiff.first(json, Json.bytes(back)), type::toString);
      accepted++;
    }
    assertTrue(accepted > 1_000, "only " + accepted + " types were accepted");
  }

  @Test
  void writesTimesAsRfc3339AndReturnsThoseThatItLacks() {
    for (int round = 0; round < 500; round++) {
      OffsetDateTime time = time();
      for (Object each : List.of(time, time.toInstant(), time.toZonedDateTime())) {
        assertTrue(Json.text(each).matches(DATE_TIME), Json.text(each));
      }
    }
    var noon = LocalDateTime.of(2026, 1, 2, 12, 0);
    assertEquals(
        "{\"2026-01-02T12:00:00\":\"12:00:00\"}", Json.text(Map.of(noon, noon.toLocalTime())));
    var beforeZones = noon.withYear(1850).atZone(ZoneId.of("Europe/Berlin"));
    for (Object each : List.of(Instant.MAX, LocalDate.MIN, beforeZones.toOffsetDateTime())) {
      assertEquals(each, Json.read(Json.bytes(each), each.getClass()));
    }
  }

  record Released(
      EnumSet<DayOfWeek> days,
      SortedMap<LocalTime, Instant> until,
      ZonedDateTime at,
      int[] sizes) {}

  @Test
  void readsWhatRelease030HasStoredAndFindsItsKeys() {
    String stored =
        """
        {"days":["MONDAY"],"until":{"12:00":"+1000000000-12-31T23:59:59.999999999Z"},
         "at":"2026-01-02T12:00+01:00","sizes":[1]}\
        """;
    Released value = Json.read(stored.getBytes(UTF_8), Released.class);
    declare(Released.class);
    assertEquals(EnumSet.of(DayOfWeek.MONDAY), value.days());
    assertEquals(Map.of(LocalTime.NOON, Instant.MAX), value.until());
    assertEquals(Instant.parse("2026-01-02T11:00:00Z"), value.at().toInstant());
    assertEquals("\"2026-01-02T12:00+01:00\"", JsonWriter.writeKey(value.at()));
  }

  @Test
  void readsInheritedFieldsAsTheTypesThatTheSubclassNames() {
    declare(Inherits.class);
    String stored = "{\"id\":[],\"next\":{\"id\":[{\"number\":\"4\"}]}}";
    Inherits value = Json.read(stored.getBytes(UTF_8), Inherits.class);
    assertEquals(List.of(new Card("4")), value.next.id);
    assertEquals(stored, Json.text(value));
  }

  @Test
  void namesTheRecordOfASealedInterface() {
    assertEquals("{\"@type\":\"Invoice\",\"due\":\"2027-01\"}", Json.text(INVOICE));
    for (String json : List.of("{}", "{\"@type\":\"Card\"}", "{\"@type\":[]}")) {
      var refusal =
          assertThrows(
              IllegalArgumentException.class, () -> Json.read(json.getBytes(UTF_8), Credit.class));
      assertEquals("@type: expected one of Invoice, Split", refusal.getMessage());
    }
    assertThrows(
        IllegalArgumentException.class, () -> declare(new Generic(Batch.class, Object.class)));
  }

  private Cash cash() {
    return new Cash(Currency.getInstance(oneOf("EUR", "JPY")));
  }

  private static void declare(Type type) {
    TypedJson.BUILT_IN.declareRead("test", type);
  }

  private Sample sample(int depth) {
    if (depth == 0 || random.nextInt(5) == 0) {
      return random.nextInt(12) == 0
          ? new Sample(UNFIT.get(random.nextInt(UNFIT.size())), null)
          : leaves.get(random.nextInt(leaves.size()));
    }
    Sample inner = sample(depth - 1);
    Sample key = sample(random.nextInt(8) / 7);
    return switch (random.nextInt(9)) {
      case 0 -> collection(oneOf(List.class, ArrayList.class), inner, true, ArrayList::new);
      case 1 -> collection(oneOf(Set.class, HashSet.class), inner, true, HashSet::new);
      case 2 ->
          collection(oneOf(SortedSet.class, TreeSet.class), key, key.isScalar(), TreeSet::new);
      case 3 -> map(oneOf(Map.class, HashMap.class), key, inner, HashMap::new);
      case 4 -> map(oneOf(SortedMap.class, NavigableMap.class), key, inner, TreeMap::new);
      case 5 -> wrapped(inner);
      case 6 -> index(key, inner);
      case 7 -> ofEnum(inner);
      default ->
          oneOf(
              collection(oneOf(LinkedList.class, Deque.class), inner, false, null),
              new Sample(new Generic(ConcurrentHashMap.class, String.class, inner.type()), null));
    };
  }

  private Sample collection(
      Class<?> raw, Sample item, boolean isFit, Supplier<Collection<Object>> empty) {
    Supplier<Object> values =
        () -> {
          Collection<Object> items = empty.get();
          Stream.generate(item.values()).limit(random.nextInt(4)).forEach(items::add);
          return items;
        };
    return new Sample(
        new Generic(raw, item.type()), isFit && item.values() != null ? values : null);
  }

  private Sample map(Class<?> raw, Sample key, Sample value, Supplier<Map<Object, Object>> empty) {
    Supplier<Object> values =
        () -> {
          Map<Object, Object> map = empty.get();
          for (int left = random.nextInt(4); left > 0; left--) {
            map.put(key.values().get(), value.values().get());
          }
          return map;
        };
    boolean isFit = key.isScalar() && key.values() != null && value.values() != null;
    return new Sample(new Generic(raw, key.type(), value.type()), isFit ? values : null);
  }

  private Sample wrapped(Sample inner) {
    Supplier<Object> of = inner.values();
    if (random.nextInt(3) == 0) {
      Supplier<Object> results = () -> new Ok<>(of.get(), List.of(new Failed<>(INVOICE)));
      return new Sample(
          new Generic(Result.class, Credit.class, inner.type()), of == null ? null : results);
    }
    if (random.nextBoolean()) {
      Supplier<Object> boxes = () -> new Box<>(of.get(), List.of(of.get()));
      return new Sample(new Generic(Box.class, inner.type()), of == null ? null : boxes);
    }
    boolean isFit = of != null && JsonBinder.rawOf(inner.type()) != Optional.class;
    Supplier<Object> optionals = () -> oneOf(Optional.empty(), Optional.of(of.get()));
    return new Sample(new Generic(Optional.class, inner.type()), isFit ? optionals : null);
  }

  private Sample index(Sample key, Sample value) {
    Supplier<Object> maps = map(Map.class, key, value, HashMap::new).values();
    Type type = new Generic(Index.class, key.type(), value.type());
    return new Sample(type, maps == null ? null : () -> new Index<>((Map<?, ?>) maps.get()));
  }

  private Sample ofEnum(Sample value) {
    var day = new Sample(DayOfWeek.class, () -> oneOf(DayOfWeek.values()));
    return oneOf(
        collection(EnumSet.class, day, true, HashSet::new),
        map(EnumMap.class, day, value, HashMap::new));
  }

  private String text() {
    var text = new StringBuilder();
    random.ints(random.nextInt(5), 0, oneOf(128, 65_536)).forEach(it -> text.append((char) it));
    return text.toString();
  }

  /** Often on a full minute, where {@code toString} leaves out the seconds. */
  private OffsetDateTime time() {
    var day = LocalDate.ofYearDay(random.nextInt(1, 9_999), random.nextInt(1, 366));
    var minute = day.atTime(random.nextInt(24), random.nextInt(60));
    return minute
        .plusNanos(oneOf(0L, 1_000_000L, random.nextLong(60_000_000_000L)))
        .atOffset(ZoneOffset.ofTotalSeconds(900 * oneOf(0, random.nextInt(-48, 48))));
  }

  @SafeVarargs
  private <T> T oneOf(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
