package com.acme.orders;

import dev.aether.slice.CallException;
import dev.aether.slice.DurableMap;
import dev.aether.slice.HttpException;
import dev.aether.slice.Route;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import java.util.UUID;

/** Takes orders, has their items reserved, and keeps them for {@code get-order-status}. */
public class PlaceOrder implements Slice {
  record StoredOrder(String item, int count, String status) {}

  record Placed(String orderId) {}

  private DurableMap<StoredOrder> orders;
  private Inventory inventory;

  @Override
  public void start(SliceContext context) {
    orders = context.map("orders", StoredOrder.class);
    inventory = context.service("inventory", Inventory.class);
    Route route = Route.post("/api/orders").handler(this::placeOrder).binding(Order.class);
    context.http().register(route);
  }

  private Placed placeOrder(Order order) {
    reserve(order);
    String orderId = UUID.randomUUID().toString();
    // From here on a majority of the nodes has it.
    orders.put(orderId, new StoredOrder(order.item(), order.count(), "placed")).join();
    return new Placed(orderId);
  }

  /** The customer learns that there is not enough; other failures are for the log. */
  private void reserve(Order order) {
    try {
      inventory.reserve(order);
    } catch (CallException failure) {
      if (failure.kind() == CallException.Kind.REFUSED_INPUT) {
        throw new HttpException(409, failure.getMessage());
      }
      throw failure;
    }
  }
}
