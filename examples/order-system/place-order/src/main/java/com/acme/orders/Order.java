package com.acme.orders;

import java.util.Objects;

/** What a customer wants. What the constructor refuses is answered with 400. */
record Order(String item, Integer count) {
  Order {
    count = Objects.requireNonNullElse(count, 1);
    if (item == null || item.isEmpty() || count < 1) {
      throw new IllegalArgumentException("an order has an item, and a count of at least 1");
    }
  }
}
