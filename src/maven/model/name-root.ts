/**
 * Finds the root of a dotted name by its shape alone. That suits Java packages, where `play.api`
 * and `android.os` are no domains although `play` and `android` are top-level domains.
 */

/** Matches prefixes that many organisations share, such as `org.apache.` and `io.github.`. */
export const SHARED_ROOT =
  /^(?:org\.(?:apache|eclipse|codehaus|jboss|glassfish)|\w+\.(?:github|gitlab|gitee|bitbucket|codeberg|sourceforge|sf|googlecode)|[a-z]{2}\.(?:co|com|org|net|ac|edu|gov|go|or|ne))\./

const TOP_LEVEL_DOMAIN =
  /^(?:[a-z]{2,3}|info|javax?|jakarta|cloud|tech|software|tools|systems|network|digital|online|studio|team|group|name|page|site|space|zone|works|world|rocks|build|community|solutions|services)\./

/** Publishers whose libraries companies patch or extend, and of which builds need many others. */
const LARGE_PUBLISHER =
  /^(?:org\.(?:apache|eclipse|codehaus|jboss|glassfish|springframework|hibernate|jetbrains|junit|slf4j|ow2|sonatype|gradle|webjars|jenkins-ci|scala-lang|wildfly|keycloak)|com\.(?:google|android|ibm|oracle|sun|microsoft|azure|amazonaws|sap|adobe|alibaba|atlassian|netflix|fasterxml|squareup|typesafe)|io\.(?:netty|quarkus|micronaut|projectreactor|opentelemetry|jenkins|confluent)|software\.amazon|androidx|javax|jakarta)\./

/** Returns the root of a package or groupId, such as `com.acme`, `org.apache.kafka` or `play`. */
export function rootOf(name: string): string {
  const segments = SHARED_ROOT.test(name) ? 3 : isReverseDomain(name) ? 2 : 1
  return name.split('.', segments).join('.')
}

export function isReverseDomain(name: string): boolean {
  return TOP_LEVEL_DOMAIN.test(name)
}

export function isOfLargePublisher(groupId: string): boolean {
  return LARGE_PUBLISHER.test(`${groupId}.`)
}
