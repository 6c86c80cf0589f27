package com.acme.orders;

/** The methods of the slice {@code inventory}, which is written in TypeScript. */
interface Inventory {
  record Stock(int left) {}

  Stock reserve(Order order);
}
