/**
 * Says who publishes a name. An organisation is a reversed domain, such as `com.acme` or
 * `uk.co.acme`, or an account at a code host or foundation, such as `io.github.alice`.
 */

/** Matches prefixes that many organisations share, such as `org.apache.` and `io.github.`. */
export const SHARED_ROOT =
  /^(?:org\.(?:apache|eclipse|codehaus|jboss|glassfish)|\w+\.(?:github|gitlab|gitee|bitbucket|codeberg|sourceforge|sf|googlecode)|[a-z]{2}\.(?:co|com|org|net|ac|edu|gov|go|or|ne))\./

const TOP_LEVEL_DOMAIN =
  /^(?:[a-z]{2,3}|info|javax?|jakarta|cloud|tech|software|tools|systems|network|digital|online|studio|team|group|name|page|site|space|zone|works|world|rocks|build|community|solutions|services)\./

/** Publishers whose libraries companies patch or extend, and of which builds need many others. */
const LARGE_PUBLISHER =
  /^(?:org\.(?:apache|eclipse|codehaus|jboss|glassfish|springframework|hibernate|jetbrains|junit|slf4j|ow2|sonatype|gradle|webjars|jenkins-ci|scala-lang|wildfly|keycloak)|com\.(?:google|android|ibm|oracle|sun|microsoft|azure|amazonaws|sap|adobe|alibaba|atlassian|netflix|fasterxml|squareup|typesafe)|io\.(?:netty|quarkus|micronaut|projectreactor|opentelemetry|jenkins|confluent)|software\.amazon|androidx|javax|jakarta)\./

/** Returns the organisation of a groupId or package, such as `com.acme` or `org.apache.kafka`. */
export function organisationOf(name: string): string {
  const segments = SHARED_ROOT.test(name) ? 3 : isReverseDomain(name) ? 2 : 1
  return name.split('.', segments).join('.')
}

export function organisationAt(directory: string): string {
  return organisationOf(directory.replaceAll('/', '.'))
}

export function isSameOrganisation(a: string, b: string): boolean {
  return organisationOf(a) === organisationOf(b)
}

export function isReverseDomain(name: string): boolean {
  return TOP_LEVEL_DOMAIN.test(name)
}

/** Reports whether this is a large publisher, or a mere prefix. */
export function isPublicEverywhere(organisation: string): boolean {
  return LARGE_PUBLISHER.test(`${organisation}.`) || isPrefixOnly(organisation)
}

/** Reports whether the name's subgroups are separate organisations, as in `com` or `io.github`. */
export function isPrefixOnly(name: string): boolean {
  return !isSameOrganisation(name, `${name}._`)
}
