package dev.aether.slice.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.aether.slice.Binding;
import dev.aether.slice.CacheConfig;
import dev.aether.slice.JsonCodec;
import dev.aether.slice.Response;
import dev.aether.slice.Route;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import java.time.YearMonth;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

@Timeout(60)
class DeclaredTypesTest {
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "by")
  @JsonSubTypes(@JsonSubTypes.Type(value = Card.class, name = "card"))
  interface Payment {}

  record Card(@JsonProperty("card_number") String number) implements Payment {}

  record Order(Payment payment) {}

  interface Orders {
    List<Order> place(Order order);
  }

  interface Latest {
    Order latest();
  }

  interface Clock {
    Date now();
  }

  static class Customer {
    public String name = "unknown";
  }

  static class Company extends Customer {
    public String taxNumber = "7";
  }

  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final JsonCodec JACKSON =
      JsonCodec.of(
          MAPPER::writeValueAsBytes,
          (json, type) -> MAPPER.readValue(json, MAPPER.constructType(type)));

  private static final Order ORDER = new Order(new Card("4"));

  @AutoClose private final TestPlatform platform = new TestPlatform();
  @AutoClose private final TestPlatform withJackson = new TestPlatform(JACKSON);

  private static String refusal(Executable declaration) {
    return assertThrows(IllegalArgumentException.class, declaration).getMessage();
  }

  @Test
  void refusesAnOpenInterfaceWhereverItIsDeclared() {
    platform.start(
        "orders",
        context -> {
          var post = Route.post("/orders").handler(it -> it);
          List<Executable> declarations =
              List.of(
                  () -> context.map("orders", Order.class),
                  () -> context.queue("orders", Order.class),
                  () -> context.topic("orders", Order.class),
                  () -> context.stream("orders", Order.class),
                  () -> context.caches().cache("a", CacheConfig.DEFAULT, String.class, Order.class),
                  () -> context.service("other", Orders.class),
                  () -> context.invoker().invoke("other", "latest", null, Order.class),
                  () -> context.export(Orders.class, List::of),
                  () -> context.configuration(Order.class),
                  () -> context.http().register(post.binding(Order.class)),
                  () -> context.http().register(post.binding(Binding.params(Order.class))));
          String reason = ".payment: " + Payment.class.getName() + " has subtypes";
          declarations.forEach(it -> assertTrue(refusal(it).contains(reason), refusal(it)));
        });
  }

  @Test
  void letsAMethodReturnWhatCanOnlyBeWritten() {
    platform.stub("orders", Latest.class, () -> ORDER);
    assertEquals(
        Map.of("payment", Map.of("number", "4")),
        platform.invoker().invoke("orders", "latest", null, Object.class).join());
    assertThrows(IllegalStateException.class, () -> platform.stub("a", Clock.class, Date::new));
  }

  sealed interface Outcome {}

  record Paid(Currency currency, YearMonth month) implements Outcome {}

  record Declined() implements Outcome {}

  interface Payments {
    Outcome echo(Outcome outcome);
  }

  @Test
  void carriesSealedInterfacesThroughCallsAndMaps() {
    platform.stub("payments", Payments.class, outcome -> outcome);
    var outcomes = platform.map("outcomes", Outcome.class);
    var paid = new Paid(Currency.getInstance("EUR"), YearMonth.of(2027, 1));
    for (Outcome outcome : List.of(paid, new Declined())) {
      outcomes.put("a", platform.service("payments", Payments.class).echo(outcome));
      assertEquals(Optional.of(outcome), outcomes.get("a").join());
    }
  }

  record Page<T>(List<T> items) {}

  @Test
  void takesARawGenericClassAsOneOfObjects() {
    var pages = platform.map("pages", Page.class);
    pages.put("a", new Page<>(List.of("one"))).join();
    assertEquals(Optional.of(new Page<>(List.of("one"))), pages.get("a").join());
  }

  @Test
  void storesNoValueThatWouldComeBackChanged() {
    var customers = platform.map("customers", Customer.class);
    assertTrue(
        refusal(() -> customers.put("a", new Company())).endsWith("taxNumber would be lost"));
    var nameless = new Customer();
    nameless.name = null;
    assertTrue(refusal(() -> customers.putIfAbsent("a", nameless)).endsWith("name would change"));
    refusal(() -> platform.queue("customers", Customer.class).send(new Company()));
    assertEquals(Optional.empty(), customers.get("a").join());
    assertTrue(
        refusal(() -> withJackson.map("customers", Customer.class).put("a", new Company()))
            .contains("taxNumber"));
  }

  @Test
  void takesJacksonForAllValuesOfASlice() {
    withJackson.start("orders", new JacksonSlice(), Map.of("payment", Map.of("by", "card")));
    String json = "{\"payment\":{\"by\":\"card\",\"card_number\":\"4\"}}";
    TestResponse response = withJackson.request("POST", "/orders", ORDER);
    assertEquals(json, response.text());
    assertEquals(ORDER, response.json(Order.class));
    assertEquals(Optional.of(ORDER), withJackson.map("orders", Order.class).get("a").join());
    assertEquals(
        List.of(ORDER, new Order(new Card(null))),
        withJackson.service("orders", Orders.class).place(ORDER));
    var unknown = Map.of("payment", Map.of("by", "cash"));
    assertEquals(400, withJackson.request("POST", "/orders", unknown).status());
  }

  private static class JacksonSlice implements Slice {
    @Override
    public JsonCodec jsonCodec() {
      return JACKSON;
    }

    @Override
    public void start(SliceContext context) {
      var orders = context.map("orders", Order.class);
      context.export(Orders.class, order -> List.of(order, context.configuration(Order.class)));
      Route.Handler<Order> place =
          order -> orders.put("a", order).thenApply(version -> Response.status(201).json(order));
      context.http().register(Route.post("/orders").handler(place).binding(Order.class));
    }
  }
}
