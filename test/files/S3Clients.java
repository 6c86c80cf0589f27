import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/** The AWS SDK for Java, configured by its variables alone. Each result is a line that begins with "= ". */
public class S3Clients {
  static final String BUCKET = "java";

  public static void main(String[] arguments) throws Exception {
    try (S3Client s3 = S3Client.create();
        S3AsyncClient multipart = S3AsyncClient.builder().multipartEnabled(true).build();
        S3Presigner presigner = S3Presigner.create()) {
      s3.createBucket(it -> it.bucket(BUCKET));
      System.out.println("writing");
      int intact = 0;
      for (int count = 0; count < 60; count++) {
        String key = "a b+ä//" + count;
        byte[] bytes = bytesOf(count * count * 100);
        var algorithm = count % 2 == 0 ? ChecksumAlgorithm.CRC32 : ChecksumAlgorithm.CRC32_C;
        s3.putObject(it -> it.bucket(BUCKET).key(key).checksumAlgorithm(algorithm), RequestBody.fromBytes(bytes));
        if (Arrays.equals(bytes, s3.getObjectAsBytes(it -> it.bucket(BUCKET).key(key)).asByteArray())) intact++;
      }
      System.out.println("= intact: " + intact);
      var pages = s3.listObjectsV2Paginator(it -> it.bucket(BUCKET).prefix("a b+").maxKeys(7));
      System.out.println("= listed: " + pages.contents().stream().count());

      byte[] large = bytesOf(20_000_000);
      multipart.putObject(it -> it.bucket(BUCKET).key("large"), AsyncRequestBody.fromBytes(large)).join();
      multipart
          .copyObject(it -> it.sourceBucket(BUCKET).sourceKey("large").destinationBucket(BUCKET).destinationKey("copy"))
          .join();
      var copy = multipart.getObject(it -> it.bucket(BUCKET).key("copy"), AsyncResponseTransformer.toBytes()).join();
      System.out.println("= copy in parts: " + Arrays.equals(large, copy.asByteArray()));

      URI url =
          presigner
              .presignGetObject(
                  it -> it.signatureDuration(Duration.ofMinutes(1)).getObjectRequest(get -> get.bucket(BUCKET).key("a b+ä//1")))
              .url()
              .toURI();
      if (!url.getHost().equals("127.0.0.1")) throw new IllegalStateException("presigned for " + url.getHost());
      var answer = HttpClient.newHttpClient().send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofByteArray());
      System.out.println("= presigned: " + Arrays.equals(bytesOf(100), answer.body()));

      s3.deleteObjects(it -> it.bucket(BUCKET).delete(all -> all.objects(one -> one.key("large"))));
      try {
        s3.getObjectAsBytes(it -> it.bucket(BUCKET).key("large"));
      } catch (NoSuchKeyException expected) {
        System.out.println("= deleted: " + expected.statusCode());
      }
    }
  }

  static byte[] bytesOf(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}
