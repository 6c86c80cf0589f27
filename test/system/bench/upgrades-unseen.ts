/** Applications that played no part in developing the comparison, and upgrades drawn for them. */
import { mainOf } from './upgrades-known.ts'

/** Starts the JDK's web server at `url`, which answers every request with a JSON object. */
const SERVE = `var server = com.sun.net.httpserver.HttpServer.create(new java.net.InetSocketAddress("127.0.0.1", 0), 0);
  server.createContext("/", it -> {
    it.getResponseHeaders().add("Content-Type", "application/json");
    it.sendResponseHeaders(200, 2); it.getResponseBody().write("{}".getBytes()); it.close();
  });
  server.start();
  var url = "http://127.0.0.1:" + server.getAddress().getPort() + "/";`

export const UNSEEN_APPLICATIONS = [
  {
    name: 'javalin',
    needs: ['io.javalin:javalin:5.3.2', 'org.slf4j:slf4j-simple:2.0.6'],
    source: mainOf(
      `get(io.javalin.Javalin.create().get("/", it -> it.result("hello")).start("127.0.0.1", 0).port());`,
    ),
  },
  {
    name: 'poi',
    needs: ['org.apache.poi:poi-ooxml:5.2.2'],
    source: `import org.apache.poi.xssf.usermodel.*; ${mainOf(`
      var book = new XSSFWorkbook(); var out = new java.io.ByteArrayOutputStream();
      var cell = book.createSheet().createRow(0).createCell(0); cell.setCellFormula("SUM(1,2)");
      book.getCreationHelper().createFormulaEvaluator().evaluateAll(); book.write(out);
      new XSSFWorkbook(new java.io.ByteArrayInputStream(out.toByteArray())).getSheetAt(0);`)}`,
  },
  {
    name: 'hibernate',
    needs: ['org.hibernate.orm:hibernate-core:6.1.7.Final', 'com.h2database:h2:2.1.214'],
    source: mainOf(
      `var session = new org.hibernate.cfg.Configuration().addAnnotatedClass(Item.class)
        .setProperty("hibernate.connection.url", "jdbc:h2:mem:a")
        .setProperty("hibernate.hbm2ddl.auto", "create").buildSessionFactory().openSession();
      var transaction = session.beginTransaction(); session.persist(new Item()); transaction.commit();
      session.createQuery("from Item", Item.class).getSingleResult();`,
      '@jakarta.persistence.Entity(name = "Item") public static class Item { @jakarta.persistence.Id long id; }',
    ),
  },
  {
    name: 'retrofit',
    needs: [
      'com.squareup.retrofit2:converter-gson:2.9.0',
      'com.squareup.okhttp3:logging-interceptor:4.9.3',
    ],
    bom: 'com.squareup.okhttp3:okhttp-bom:4.9.3',
    source: mainOf(
      `${SERVE} var log = new okhttp3.logging.HttpLoggingInterceptor();
      log.setLevel(okhttp3.logging.HttpLoggingInterceptor.Level.BODY);
      new retrofit2.Retrofit.Builder().baseUrl(url).client(new okhttp3.OkHttpClient.Builder().addInterceptor(log).build())
        .addConverterFactory(retrofit2.converter.gson.GsonConverterFactory.create())
        .build().create(Api.class).read().execute().body().size();`,
      'interface Api { @retrofit2.http.GET("/") retrofit2.Call<java.util.Map<String, String>> read(); }',
    ),
  },
  {
    name: 'grpc',
    needs: [
      'io.grpc:grpc-services',
      'io.grpc:grpc-core',
      'io.grpc:grpc-stub',
      'io.grpc:grpc-protobuf',
    ],
    bom: 'io.grpc:grpc-bom:1.50.2',
    source: `import io.grpc.inprocess.*; import io.grpc.health.v1.*; ${mainOf(`
      var health = new io.grpc.protobuf.services.HealthStatusManager().getHealthService();
      InProcessServerBuilder.forName("a").addService(health).build().start();
      HealthGrpc.newBlockingStub(InProcessChannelBuilder.forName("a").build())
        .check(HealthCheckRequest.newBuilder().build()).toString();`)}`,
  },
  {
    name: 'jersey',
    needs: [
      'org.glassfish.jersey.connectors:jersey-apache-connector',
      'org.glassfish.jersey.inject:jersey-hk2',
      'org.glassfish.jersey.media:jersey-media-json-jackson',
    ],
    bom: 'org.glassfish.jersey:jersey-bom:2.35',
    source: mainOf(`${SERVE} var config = new org.glassfish.jersey.client.ClientConfig()
        .connectorProvider(new org.glassfish.jersey.apache.connector.ApacheConnectorProvider());
      javax.ws.rs.client.ClientBuilder.newClient(config).target(url).request().get(java.util.Map.class);`),
  },
  {
    name: 'lucene',
    needs: [
      'org.apache.lucene:lucene-core:9.4.2',
      'org.apache.lucene:lucene-queryparser:9.4.2',
      'org.apache.lucene:lucene-analysis-common:9.4.2',
    ],
    source: `import org.apache.lucene.index.*; import org.apache.lucene.document.*; ${mainOf(`
      var analyzer = new org.apache.lucene.analysis.en.EnglishAnalyzer();
      var writer = new IndexWriter(new org.apache.lucene.store.ByteBuffersDirectory(), new IndexWriterConfig(analyzer));
      writer.addDocument(java.util.List.of(new TextField("text", "running dogs", Field.Store.YES)));
      var query = new org.apache.lucene.queryparser.classic.QueryParser("text", analyzer).parse("dog AND ru*");
      new org.apache.lucene.search.IndexSearcher(DirectoryReader.open(writer)).search(query, 1);`)}`,
  },
]

/** The result of `--draw 1`. Later releases change what a seed draws, so they are listed. */
export const UNSEEN_UPGRADES = [
  'org.eclipse.jetty:jetty-webapp:11.0.25',
  'org.eclipse.jetty:jetty-plus:12.0.5',
  'com.squareup.okio:okio:3.9.0',
  'com.fasterxml:classmate:1.7.2',
  'io.grpc:grpc-services:1.71.0',
  'org.codehaus.mojo:animal-sniffer-annotations:1.29.2',
  'org.apache.lucene:lucene-queryparser:9.12.2',
  'org.apache.httpcomponents:httpclient:4.5.14',
  'org.eclipse.jetty:jetty-xml:11.0.22',
  'org.jetbrains.kotlin:kotlin-stdlib-common:1.8.22',
  'org.jetbrains.kotlin:kotlin-stdlib-jdk8:2.2.10',
  'commons-codec:commons-codec:1.22.0',
  'org.apache.poi:poi:5.5.0',
  'org.glassfish.jaxb:jaxb-core:4.0.0',
  'org.glassfish.hk2:hk2-api:3.1.0',
  'commons-logging:commons-logging:1.3.6',
  'org.hibernate.common:hibernate-commons-annotations:7.0.1.Final',
  'com.squareup.okhttp3:logging-interceptor:5.5.0',
  'com.google.api.grpc:proto-google-common-protos:2.9.2',
  'org.eclipse.jetty.websocket:websocket-core-common:11.0.18',
]
