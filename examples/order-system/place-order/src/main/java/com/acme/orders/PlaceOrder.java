package com.acme.orders;

import dev.aether.slice.Cache;
import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import dev.aether.slice.DurableMap;
import dev.aether.slice.EvictionPolicy;
import dev.aether.slice.HttpException;
import dev.aether.slice.Route;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import dev.aether.slice.SliceInvoker;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/** Takes orders, has their items reserved, and keeps them for {@code get-order-status}. */
public class PlaceOrder implements Slice {
  record StoredOrder(String item, int count, long cents, String status) {}

  record Placed(String orderId, long cents) {}

  private DurableMap<StoredOrder> orders;
  private Inventory inventory;
  private Cache<String, Integer> prices;

  @Override
  public void start(SliceContext context) {
    orders = context.map("orders", StoredOrder.class);

    SliceInvoker invoker = context.invoker();
    inventory = invoker.service("inventory", Inventory.class);

    var config = new CacheConfig(2, 1, Duration.ofMinutes(5), EvictionPolicy.LRU);
    prices = context.caches().cache("prices", config, String.class, Integer.class).join();

    Route route = Route.post("/api/orders").handler(this::placeOrder).binding(Order.class);
    context.http().register(route);
  }

  private Placed placeOrder(Order order) {
    long cents = (long) priceOf(order.item()) * order.count();
    reserve(order);
    String orderId = UUID.randomUUID().toString();
    // From here on a majority of the nodes has it.
    orders.put(orderId, new StoredOrder(order.item(), order.count(), cents, "placed")).join();
    return new Placed(orderId, cents);
  }

  /** A failure of the cache fails no order, since the inventory knows the price too. */
  private int priceOf(String item) {
    Optional<Integer> cached = prices.get(item).exceptionally(failure -> Optional.empty()).join();
    if (cached.isPresent()) {
      return cached.get();
    }
    int price = inventory.price(item);
    prices.put(item, price).exceptionally(failure -> null).join();
    return price;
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
