package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class JsonTest {
  enum Colour {
    RED,
    BLUE
  }

  record Line(String item, int count, Optional<Colour> colour) {
    Line {
      if (count < 1) {
        throw new IllegalArgumentException("count is at least 1");
      }
    }
  }

  record Page<T>(List<T> items) {}

  record Order(
      UUID id, Instant at, BigDecimal price, Page<Line> lines, Map<Integer, Set<Long>> ids) {}

  static class Base {
    String name = "none";
  }

  static class Plain extends Base {
    int[] sizes;
    byte[] photo;
    transient String secret = "kept";
  }

  private static <T> T read(String json, Class<T> type) {
    return Json.read(json.replace('\'', '"').getBytes(UTF_8), type);
  }

  private static String refusal(String json, Class<?> type) {
    return assertThrows(IllegalArgumentException.class, () -> read(json, type)).getMessage();
  }

  @Test
  void keepsNestedGenericRecordsAndExactNumbers() {
    var lines = List.of(new Line("ü\"\n\ud83c", 2, Optional.of(Colour.RED)));
    var price = new BigDecimal("0.10000000000000000000001");
    var ids = Map.of(7, Set.of(Long.MAX_VALUE));
    var order = new Order(UUID.randomUUID(), Instant.EPOCH, price, new Page<>(lines), ids);
    assertEquals(order, Json.convert(order, Order.class));
  }

  @Test
  void leavesOutWhatIsEmptyAndIgnoresWhatIsUnknown() {
    var line = new Line(null, 1, Optional.empty());
    assertEquals("{\"count\":1}", Json.text(line));
    assertEquals(line, read("\ufeff {'count': 1.0, 'new': [{}]}\r\n", Line.class));
  }

  @Test
  void bindsTheFieldsOfPlainClasses() {
    Plain plain = read("{'sizes':[1,2],'photo':'AQI=','secret':'x'}", Plain.class);
    assertEquals("kept", plain.secret);
    assertEquals("{\"name\":\"none\",\"sizes\":[1,2],\"photo\":\"AQI=\"}", Json.text(plain));
  }

  @Test
  void namesTheFieldThatDoesNotFit() {
    assertEquals("item: expected a string", refusal("{'item':7,'count':1}", Line.class));
    assertEquals("count: is missing", refusal("{}", Line.class));
    assertEquals(
        "count: expected a whole number that fits int", refusal("{'count':3e9}", Line.class));
    assertEquals(
        "colour: expected one of RED, BLUE", refusal("{'count':1,'colour':'red'}", Line.class));
    assertEquals("at: is not a valid Instant", refusal("{'at':'now'}", Order.class));
    assertEquals(
        "lines.items.0: count is at least 1",
        refusal("{'lines':{'items':[{'count':0}]}}", Order.class));
  }

  @Test
  void refusesWhatWouldTakeTheStackOrTheProcessor() {
    assertTrue(refusal("[".repeat(100_000), Object.class).contains("256 levels"));
    assertTrue(refusal("1e999999999", BigInteger.class).contains("1000 digits"));
    var circle = new ArrayList<Object>();
    circle.add(circle);
    assertThrows(IllegalArgumentException.class, () -> Json.text(circle));
    assertThrows(IllegalArgumentException.class, () -> Json.text(Double.NaN));
  }
}
