/** Spring Boot applications, and patch and minor upgrades of their parent. */
import { compareVersions } from '../../../src/maven/model/version.ts'
import { BOOT, bootOf } from './upgrades-known.ts'
import { publishedVersions, shuffled } from './upgrades-projects.ts'

const BOOT_PARENT = `${BOOT}-parent`

/** The springdoc that was current for each minor version of Boot. */
const SPRINGDOC = {
  '3.0': '2.0.4',
  3.1: '2.2.0',
  3.2: '2.5.0',
  3.3: '2.6.0',
  3.4: '2.8.5',
  3.5: '2.8.9',
}

const BOOT_LINES = Object.keys(SPRINGDOC)

const lineOf = (version) => version.split('.', 2).join('.')

const WEB = 'import org.springframework.web.bind.annotation.*;'
const PORT = 'context.getEnvironment().getProperty("local.server.port")'
const TODAY = `@GetMapping("/")
  public Object today() { return java.util.Map.of("day", java.time.LocalDate.now()); }`

const KINDS = {
  jpa: () => ({
    needs: [`${BOOT}-data-jpa`, 'org.flywaydb:flyway-core', 'com.h2database:h2'],
    source: `import jakarta.persistence.*; import org.springframework.context.annotation.Bean;
      import org.flywaydb.core.api.migration.*;
      import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
      @EnableJpaRepositories(considerNestedRepositories = true) ${bootOf(
        'var items = context.getBean(Items.class); items.save(new Item()); items.findAll().get(0);',
        `@Entity(name = "Item") public static class Item { @Id long id; }
        public interface Items extends org.springframework.data.jpa.repository.JpaRepository<Item, Long> {}
        @Bean JavaMigration items() { return new V1__Items(); }`,
      )}
      class V1__Items extends BaseJavaMigration {
        public void migrate(Context context) throws Exception {
          context.getConnection().createStatement().execute("create table item (id bigint primary key)");
        }
      }`,
  }),
  webflux: () => ({
    needs: [`${BOOT}-webflux`],
    source: `${WEB} @RestController ${bootOf(
      `org.springframework.web.reactive.function.client.WebClient.create("http://127.0.0.1:" + ${PORT})
        .get().retrieve().bodyToMono(java.util.Map.class).block().get("day").toString();`,
      TODAY,
    )}`,
  }),
  security: () => ({
    needs: [`${BOOT}-web`, `${BOOT}-security`],
    source: `${WEB} import org.springframework.security.config.annotation.web.builders.HttpSecurity;
      @RestController ${bootOf(
        `get(${PORT});`,
        `${TODAY} @org.springframework.context.annotation.Bean
        org.springframework.security.web.SecurityFilterChain rules(HttpSecurity http) throws Exception {
          return http.authorizeHttpRequests(it -> it.requestMatchers("/").permitAll().anyRequest().authenticated())
            .httpBasic(it -> {}).build();
        }`,
      )}`,
  }),
  springdoc: (version) => ({
    needs: [
      `${BOOT}-web`,
      `org.springdoc:springdoc-openapi-starter-webmvc-ui:${SPRINGDOC[lineOf(version)]}`,
    ],
    source: `${WEB} @RestController ${bootOf(
      `get(${PORT}); get(${PORT} + "/v3/api-docs?");`,
      `${TODAY} @RestControllerAdvice public static class Errors {
        @ExceptionHandler(IllegalStateException.class) public String refuse() { return "no"; }
      }`,
    )}`,
  }),
}

const BOOT_KINDS = Object.keys(KINDS)

/** Turns `<kind> <old version> <new version>` into an application and its upgrade. */
export function bootPairOf(text: string) {
  const [kind, from, to] = text.split(' ')
  const application = {
    name: `${kind}-${from}`,
    parent: `${BOOT_PARENT}:${from}`,
    ...KINDS[kind](from),
  }
  return { application, upgrade: `${BOOT_PARENT}:${to}` }
}

/** The upgrades with which the notes were developed. */
export const KNOWN_BOOT_PAIRS = BOOT_KINDS.flatMap((kind) =>
  ['3.1.5 3.1.12', '3.1.5 3.2.0', '3.3.5 3.4.1', '3.4.1 3.4.5', '3.4.1 3.5.0'].map(
    (versions) => `${kind} ${versions}`,
  ),
)

/** Each application gets this many patch upgrades, and as many minor ones. */
const DRAWN_PER_STEP = 2

/** Draws upgrades within a minor version or to the next, between releases not used in development. */
export async function drawBootPairs(seed: string): Promise<string[]> {
  const known = new Set(KNOWN_BOOT_PAIRS.flatMap((it) => it.split(' ')))
  const versions = (await publishedVersions(BOOT_PARENT)).filter(
    (it) => /^[\d.]+$/.test(it) && BOOT_LINES.includes(lineOf(it)) && !known.has(it),
  )
  const stepOf = (from, to) => BOOT_LINES.indexOf(lineOf(to)) - BOOT_LINES.indexOf(lineOf(from))
  return BOOT_KINDS.flatMap((kind) =>
    [0, 1].flatMap((step) => {
      const all = versions.flatMap((from) =>
        versions
          .filter((to) => stepOf(from, to) === step && compareVersions(from, to) < 0)
          .map((to) => `${kind} ${from} ${to}`),
      )
      return shuffled(all, seed).slice(0, DRAWN_PER_STEP)
    }),
  )
}

/** The result of `--boot --draw 1`. Later releases change what a seed draws, so they are listed. */
export const UNSEEN_BOOT_PAIRS = [
  'jpa 3.0.2 3.0.7',
  'jpa 3.5.7 3.5.11',
  'jpa 3.3.10 3.4.0',
  'jpa 3.1.4 3.2.12',
  'webflux 3.5.4 3.5.16',
  'webflux 3.1.0 3.1.9',
  'webflux 3.0.11 3.1.7',
  'webflux 3.3.9 3.4.11',
  'security 3.2.8 3.2.10',
  'security 3.1.8 3.1.10',
  'security 3.4.8 3.5.4',
  'security 3.4.13 3.5.7',
  'springdoc 3.2.7 3.2.10',
  'springdoc 3.2.6 3.2.10',
  'springdoc 3.4.8 3.5.1',
  'springdoc 3.2.8 3.3.11',
]
