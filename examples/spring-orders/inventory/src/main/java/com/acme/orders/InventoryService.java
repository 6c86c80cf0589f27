package com.acme.orders;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Reserves items. It has only an internal route, so only other services can call it. */
@SpringBootApplication
@RestController
public class InventoryService {
  record Reservation(String item, int quantity) {}

  private static final String RESERVE =
      "update stock set quantity = quantity - :quantity"
          + " where item = :item and quantity >= :quantity";

  private final JdbcClient database;

  InventoryService(JdbcClient database) {
    this.database = database;
  }

  public static void main(String[] args) {
    SpringApplication.run(InventoryService.class, args);
  }

  @PostMapping("/reservations")
  void reserve(@RequestBody Reservation reservation) {
    if (database.sql(RESERVE).paramSource(reservation).update() == 0) {
      throw new ResponseStatusException(HttpStatus.CONFLICT);
    }
  }
}
