package com.acme.orders;

import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.server.ResponseStatusException;

/** Takes orders, after the inventory service has reserved their items. */
@SpringBootApplication
@EnableScheduling
@RestController
public class OrderService {
  record NewOrder(String item, int quantity) {}

  record Order(UUID id, String item, int quantity) {}

  private final JdbcClient database;
  private final RestClient inventory;
  private final KafkaTemplate<String, String> kafka;

  OrderService(
      JdbcClient database,
      KafkaTemplate<String, String> kafka,
      RestClient.Builder http,
      @Value("${inventory.url}") String url) {
    this.database = database;
    this.kafka = kafka;
    this.inventory = http.baseUrl(url).build();
  }

  public static void main(String[] args) {
    SpringApplication.run(OrderService.class, args);
  }

  @PostMapping("/api/orders")
  @ResponseStatus(HttpStatus.CREATED)
  Order placeOrder(@RequestBody NewOrder request) {
    if (request.item() == null || request.quantity() < 1) {
      throw new ResponseStatusException(HttpStatus.BAD_REQUEST);
    }
    inventory.post().uri("/reservations").body(request).retrieve().toBodilessEntity();
    var order = new Order(UUID.randomUUID(), request.item(), request.quantity());
    database.sql("insert into orders values (:id, :item, :quantity)").paramSource(order).update();
    kafka.send("placed", order.id().toString()).join();
    return order;
  }

  @GetMapping("/api/orders/{orderId}")
  Order getOrderStatus(@PathVariable UUID orderId) {
    return database
        .sql("select id, item, quantity from orders where id = ?")
        .param(orderId)
        .query(Order.class)
        .optional()
        .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
  }

  @ExceptionHandler(HttpClientErrorException.Conflict.class)
  ProblemDetail outOfStock() {
    return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "The item is out of stock.");
  }
}
