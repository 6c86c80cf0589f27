import { JAVA_LIBRARY } from '../../../base/java-library.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { gradleFiles } from './gradle-template.ts'

export type JavaTemplate = {
  /** The slice's name. */
  readonly name: string
  /** The version of the Java library. */
  readonly version: string
  readonly serverUrl: string
  readonly isGradle: boolean
}

const GROUP = 'org.example'
const VERSION = '1.0.0-SNAPSHOT'

type BuildTool = Readonly<Record<'test' | 'setup' | 'deploy' | 'urlSetting' | 'ignored', string>>

export const MAVEN: BuildTool = {
  test: 'mvn verify',
  setup: 'aether setup maven --write',
  deploy: 'mvn deploy',
  urlSetting: '`aether.url` in `pom.xml`',
  ignored: 'target/\n',
}

export const GRADLE: BuildTool = {
  test: 'gradle build',
  setup: 'aether setup gradle --write',
  deploy: 'gradle publish',
  urlSetting: '`aetherUrl` in `gradle.properties`',
  ignored: 'build/\n.gradle/\n.kotlin/\n',
}

/** Returns the files of a new Java project, keyed by path. The sample slice stores orders. */
export function javaProjectFiles(template: JavaTemplate): Readonly<Record<string, string>> {
  const { name, version, serverUrl, isGradle } = template
  // An identifier must not start with a digit.
  const pascalCaseName = name
    .replace(/^(?=\d)/, 'run-')
    .replace(/(?:^|-+)(.)/g, (_, letter) => letter.toUpperCase())
  // The suffix avoids clashes with Java keywords and with the sample's other type names.
  const className = `${pascalCaseName}Slice`
  const build = isGradle
    ? gradleFiles({
        group: GROUP,
        name,
        version: VERSION,
        sliceClass: `${GROUP}.${className}`,
        libraryVersion: version,
        serverUrl,
      })
    : { 'pom.xml': pom(template, className) }
  const tool = isGradle ? GRADLE : MAVEN
  return {
    ...build,
    'orders.toml': blueprint(name),
    '.gitignore': `${tool.ignored}.aether/\n`,
    'README.md': readme(name, tool),
    'src/main/java/org/example/Orders.java': ORDERS,
    [`src/main/java/org/example/${className}.java`]: slice(name, className),
    [`src/test/java/org/example/${className}Test.java`]: sliceTest(name, className),
  }
}

function pom({ name, version, serverUrl }: JavaTemplate, className: string): string {
  const url = serverUrl.replaceAll('&', '&amp;')
  return `<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>${GROUP}</groupId>
  <artifactId>${name}</artifactId>
  <version>${VERSION}</version>

  <properties>
    <aether.url>${url}</aether.url>
    <maven.compiler.release>${CURRENT_JAVA}</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>${JAVA_LIBRARY.groupId}</groupId>
      <artifactId>${JAVA_LIBRARY.artifactId}</artifactId>
      <version>${version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>6.1.3</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
        <configuration>
          <archive>
            <manifestEntries>
              <Slice-Class>${GROUP}.${className}</Slice-Class>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.6.1</version>
      </plugin>
    </plugins>
  </build>

  <!--
    Maven asks Central for whatever this server does not supply, even after a 401. Before you add an
    internal dependency, make the server Central's mirror with aether setup maven.
  -->
  <repositories>
    <repository>
      <id>aether</id>
      <url>\${aether.url}/repository/public</url>
    </repository>
  </repositories>

  <distributionManagement>
    <repository>
      <id>aether</id>
      <url>\${aether.url}/repository/releases</url>
    </repository>
    <snapshotRepository>
      <id>aether</id>
      <url>\${aether.url}/repository/snapshots</url>
    </snapshotRepository>
  </distributionManagement>
</project>
`
}

function blueprint(name: string): string {
  return `[blueprint]
name = "${name}"
requires = ["http-routing"]

[slices."${GROUP}:${name}:${VERSION}"]
instances = 1
memory = "128MB"
`
}

const ORDERS = `package ${GROUP};

import java.util.concurrent.CompletableFuture;

/** The API that other slices can call. */
public interface Orders {
  CompletableFuture<Placed> placeOrder(Order order);

  record Order(String item) {
    /** Input that the constructor rejects never reaches the slice. */
    public Order {
      if (item == null || item.isBlank()) {
        throw new IllegalArgumentException("item is missing");
      }
    }
  }

  record Placed(String id, String item) {}
}
`

function slice(name: string, className: string): string {
  return `package ${GROUP};

import dev.aether.slice.DurableMap;
import dev.aether.slice.Route;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

public class ${className} implements Slice, Orders {
  private DurableMap<Order> orders;

  @Override
  public void start(SliceContext context) {
    orders = context.map("orders", Order.class);
    context.export(Orders.class, this);
    Route route = Route.post("/api/${name}").handler(this::placeOrder).binding(Order.class);
    context.http().register(route);
  }

  @Override
  public CompletableFuture<Placed> placeOrder(Order order) {
    String id = UUID.randomUUID().toString();
    return orders.put(id, order).thenApply(version -> new Placed(id, order.item()));
  }
}
`
}

function sliceTest(name: string, className: string): string {
  return `package ${GROUP};

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.aether.slice.test.TestPlatform;
import java.util.Map;
import java.util.Optional;
import org.example.Orders.Order;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ${className}Test {
  private final TestPlatform platform = new TestPlatform();

  @BeforeEach
  void start() {
    platform.start("${name}", new ${className}());
  }

  @AfterEach
  void stop() {
    platform.close();
  }

  @Test
  void storesAnOrder() {
    var placed = platform.service("${name}", Orders.class).placeOrder(new Order("book")).join();

    var kept = platform.map("orders", Order.class).get(placed.id()).join();
    assertEquals(Optional.of(new Order("book")), kept);
  }

  @Test
  void rejectsAnOrderWithoutAnItem() {
    assertEquals(400, platform.request("POST", "/api/${name}", Map.of()).status());
  }
}
`
}

function readme(name: string, { test, setup, deploy, urlSetting }: BuildTool): string {
  return `# ${name}

A slice for Aether.

\`\`\`sh
${test.padEnd(27)} # needs JDK ${CURRENT_JAVA} or newer
aether slice dev            # runs it on this machine, and restarts it after each change
curl --json '{"item":"book"}' http://127.0.0.1:8000/api/${shellWord(name)}
aether call ${shellWord(name)} placeOrder '{"item":"book"}'
${setup.padEnd(27)} # once, so that builds have a token for the server
${deploy} && aether blueprint apply orders.toml
\`\`\`

${urlSetting} sets the URL of your Aether server. The build downloads the library \`${JAVA_LIBRARY.artifactId}\` from that server. \`${deploy}\` uploads your jar to the same server.
`
}
