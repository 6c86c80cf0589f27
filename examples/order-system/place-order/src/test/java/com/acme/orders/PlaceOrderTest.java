package com.acme.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.acme.orders.PlaceOrder.Placed;
import com.acme.orders.PlaceOrder.StoredOrder;
import dev.aether.slice.CallException;
import dev.aether.slice.test.TestPlatform;
import org.junit.jupiter.api.Test;

class PlaceOrderTest {
  @Test
  void keepsAnOrderOnlyIfItsItemsAreInStock() {
    try (var platform = new TestPlatform()) {
      var inventory = new ThreeLeft();
      platform.stub("inventory", Inventory.class, inventory);
      platform.start("place-order", new PlaceOrder());

      assertEquals(409, platform.request("POST", "/api/orders", new Order("book", 4)).status());
      var placed = platform.request("POST", "/api/orders", new Order("book", 2)).json(Placed.class);

      var kept = platform.map("orders", StoredOrder.class).list("").toList();
      assertEquals(1, kept.size());
      assertEquals(placed.orderId(), kept.get(0).key());
      assertEquals(2_500, placed.cents());
      assertEquals(1, inventory.priceCalls);
    }
  }

  private static class ThreeLeft implements Inventory {
    int priceCalls;

    @Override
    public int price(String item) {
      priceCalls++;
      return 1_250;
    }

    @Override
    public Stock reserve(Order order) {
      if (order.count() > 3) {
        throw new CallException(CallException.Kind.REFUSED_INPUT, "only 3 are left");
      }
      return new Stock(3 - order.count());
    }
  }
}
