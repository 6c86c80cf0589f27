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
      platform.stub("inventory", Inventory.class, PlaceOrderTest::reserveOfThree);
      platform.start("place-order", new PlaceOrder());

      assertEquals(409, platform.request("POST", "/api/orders", new Order("book", 4)).status());
      var placed = platform.request("POST", "/api/orders", new Order("book", 2)).json(Placed.class);

      var kept = platform.map("orders", StoredOrder.class).list("").toList();
      assertEquals(1, kept.size());
      assertEquals(placed.orderId(), kept.get(0).key());
    }
  }

  private static Inventory.Stock reserveOfThree(Order order) {
    if (order.count() > 3) {
      throw new CallException(CallException.Kind.REFUSED_INPUT, "only 3 are left");
    }
    return new Inventory.Stock(3 - order.count());
  }
}
