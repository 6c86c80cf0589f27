import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.protocol.ProtocolVersion;
import java.net.URI;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/** Uses the caches at a URL as applications do, and prints a line for each result. */
public class RedisClients {
  static final String UNLOCK =
      "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

  public static void main(String[] args) {
    int protocol = Integer.parseInt(args[1]);
    jedis(args[0] + "?protocol=" + protocol);
    lettuce(args[0], protocol == 3 ? ProtocolVersion.RESP3 : ProtocolVersion.RESP2);
  }

  static void jedis(String url) {
    try (var jedis = new Jedis(URI.create(url), 60_000)) {
      jedis.flushDB();
      var lease = SetParams.setParams().nx().px(60_000);
      show("lock", jedis.set("lock", "me", lease) + " " + jedis.set("lock", "you", lease));
      show("unlock", jedis.eval(UNLOCK, List.of("lock"), List.of("me")));
      var transaction = jedis.multi();
      transaction.hset("cart", Map.of("tea", "2"));
      transaction.hgetAll("cart");
      show("transaction", transaction.exec());
      // More in each direction than the system's buffers hold, and all sent before a reply is read.
      var pipeline = jedis.pipelined();
      for (int at = 0; at < 3_000; at++) pipeline.setGet("page", "x".repeat(10_000));
      show("pipeline", pipeline.syncAndReturnAll().size());
    }
  }

  static void lettuce(String url, ProtocolVersion protocol) {
    try (var client = RedisClient.create(url)) {
      client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
      var commands = client.connect().sync();
      show("hash", commands.hgetall("cart"));
      show("score", commands.zincrby("ranks", 1.5, "tea"));
    }
  }

  static void show(String name, Object result) {
    System.out.println("= " + name + ": " + result);
  }
}
