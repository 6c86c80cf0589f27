package com.acme.orders;

/** The methods of the slice {@code inventory}, which is written in TypeScript. */
interface Inventory {
  record Stock(int left) {}

  /** Returns an item's price in cents. */
  int price(String item);

  Stock reserve(Order order);
}
