import { cachedJar } from './cached-jar.ts'
import { run } from './maven.ts'

const SPRING_BOOT = '3.5.0'

type Program = {
  readonly name: string
  /** `groupId:artifactId`, in the versions of Spring Boot unless `:version` follows. */
  readonly dependencies: readonly string[]
  /** Its only class. */
  readonly source: string
  /** Other files of the project, by path. */
  readonly files?: Readonly<Record<string, string>>
  readonly springBoot?: string
}

export const pomOf = ({
  name,
  dependencies,
  springBoot = SPRING_BOOT,
}: Program) => `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId>
    <version>${springBoot}</version>
  </parent>
  <groupId>com.example</groupId><artifactId>${name}</artifactId><version>1.0</version>
  <dependencies>
    ${dependencies.map(dependencyOf).join('\n    ')}
  </dependencies>
  <build><plugins><plugin>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId>
  </plugin></plugins></build>
</project>`

function dependencyOf(coordinates: string): string {
  const [group, artifact, version] = coordinates.split(':')
  const own = version === undefined ? '' : `<version>${version}</version>`
  return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId>${own}</dependency>`
}

export const GREETING = `package com.example;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@RestController
public class Greeting {
  public static void main(String[] args) {
    SpringApplication.run(Greeting.class, args);
  }

  @GetMapping("/")
  String greet() {
    return "hello from " + Greeting.class.getPackage().getImplementationVersion();
  }

  @GetMapping("/slow")
  String greetSlowly() throws InterruptedException {
    Thread.sleep(1000);
    return "at last";
  }
}
`

/** Caches prices, and counts the visits of each session; says which process has answered. */
const PRICES = `package com.example;

import jakarta.servlet.http.HttpSession;
import java.util.UUID;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@EnableCaching
@RestController
public class Prices {
  public static void main(String[] args) {
    SpringApplication.run(Prices.class, args);
  }

  @Cacheable("prices")
  @GetMapping("/price/{item}")
  public String priceOf(@PathVariable String item) {
    return item + " " + UUID.randomUUID();
  }

  @GetMapping("/visit")
  public String visit(HttpSession session) {
    Object before = session.getAttribute("visits");
    int visits = before == null ? 1 : (int) before + 1;
    session.setAttribute("visits", visits);
    return "visit " + visits + " at " + ProcessHandle.current().pid();
  }
}
`

const STARTER = 'org.springframework.boot:spring-boot-starter'

/** An ordinary Spring Boot service. */
export function springBootJar(): Promise<string> {
  const dependencies = [`${STARTER}-web`, `${STARTER}-actuator`]
  return build({ name: 'greeting', dependencies, source: GREETING })
}

/** One that uses `@Cacheable` and Spring Session with Redis, and configures neither. */
export function springCacheJar(): Promise<string> {
  const redis = [`${STARTER}-data-redis`, 'org.springframework.session:spring-session-data-redis']
  const dependencies = [`${STARTER}-web`, `${STARTER}-actuator`, `${STARTER}-cache`, ...redis]
  return build({ name: 'prices', dependencies, source: PRICES })
}

/** Has Maven build it from its own upstream; kept from run to run. */
export function build(program: Program): Promise<string> {
  const { name, source } = program
  const files = {
    'pom.xml': pomOf(program),
    [`src/main/java/com/example/${/class (\w+)/.exec(source)?.[1]}.java`]: source,
    ...program.files,
  }
  return cachedJar(`${name}-1.0.jar`, files, (cwd) => run('mvn', ['-q', '-B', 'package'], { cwd }))
}
