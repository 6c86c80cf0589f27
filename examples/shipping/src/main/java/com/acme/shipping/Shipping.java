package com.acme.shipping;

import dev.aether.slice.AetherClient;
import dev.aether.slice.CallException;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** A service that other slices call over plain HTTP and JSON, and that calls one. */
@SpringBootApplication
@RestController
public class Shipping {
  /** The methods of the slice {@code parcels}. */
  interface Parcels {
    Tracked find(Wanted wanted);
  }

  record Wanted(String id) {}

  record Tracked(String id, String to, int grams, int cents) {}

  record Parcel(int grams) {}

  record Price(int cents) {}

  private final Parcels parcels = AetherClient.connect().service("parcels", Parcels.class);

  public static void main(String[] args) {
    SpringApplication.run(Shipping.class, args);
  }

  /** In TypeScript: {@code await context.service('shipping').price({ grams: 500 })}. */
  @PostMapping("/price")
  Price price(@RequestBody Parcel parcel) {
    return new Price(390 + parcel.grams() / 10);
  }

  @PostMapping("/track")
  Tracked track(@RequestBody Wanted wanted) {
    return parcels.find(wanted);
  }

  /** Passes on what {@code parcels} has refused. */
  @ExceptionHandler
  ProblemDetail explain(CallException failure) {
    ProblemDetail problem = ProblemDetail.forStatus(failure.kind().status());
    problem.setDetail(failure.getMessage());
    return problem;
  }
}
