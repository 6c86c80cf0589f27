package com.acme.bookstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.awspring.cloud.s3.S3Template;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.LocalTime;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.http.HttpStatus;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Caches prices, sends orders as messages, and stores a receipt for each as a file. */
@SpringBootApplication
@EnableCaching
@RestController
public class Bookstore {
  private final KafkaTemplate<String, String> kafka;
  private final S3Template s3;

  Bookstore(KafkaTemplate<String, String> kafka, S3Template s3) {
    this.kafka = kafka;
    this.s3 = s3;
    if (!s3.bucketExists("receipts")) s3.createBucket("receipts");
  }

  public static void main(String[] args) {
    SpringApplication.run(Bookstore.class, args);
  }

  @Cacheable("prices")
  @GetMapping("/prices/{book}")
  public String price(@PathVariable String book) {
    return book + " costs 12, as looked up at " + LocalTime.now() + "\n";
  }

  @PostMapping("/orders/{book}")
  public String order(@PathVariable String book) {
    kafka.send("orders", book).join();
    return "ordered " + book + "\n";
  }

  @KafkaListener(topics = "orders", groupId = "billing", properties = "auto.offset.reset=earliest")
  public void bill(String book) {
    byte[] receipt = ("receipt for " + book + "\n").getBytes(UTF_8);
    s3.upload("receipts", book, new ByteArrayInputStream(receipt));
  }

  @GetMapping("/receipts/{book}")
  public String receipt(@PathVariable String book) throws IOException {
    if (!s3.objectExists("receipts", book)) throw new ResponseStatusException(HttpStatus.NOT_FOUND);
    return s3.download("receipts", book).getContentAsString(UTF_8);
  }
}
