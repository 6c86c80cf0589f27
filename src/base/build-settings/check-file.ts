/**
 * The POM that `aether setup --write` lets a build tool download. The server generates it in every
 * repository, so the check needs no upstream and no deployed file.
 */

/** `.invalid` is reserved, so nobody can publish in this group. */
export const CHECK_ARTIFACT = { groupId: 'invalid.aether', artifactId: 'setup-check' } as const

/**
 * Build tools send a token only after a challenge. The version `token` therefore challenges them
 * even where anyone may read.
 */
export const CHECK_VERSIONS = ['open', 'token'] as const
export type CheckVersion = (typeof CHECK_VERSIONS)[number]

export function checkPomPath(version: CheckVersion): string {
  const { groupId, artifactId } = CHECK_ARTIFACT
  return `${groupId.replace('.', '/')}/${artifactId}/${version}/${artifactId}-${version}.pom`
}

/** Returns the POM. `members` are the hosted and proxy repositories that the request reaches. */
export function checkPom(version: CheckVersion, members: readonly string[]): string {
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>${CHECK_ARTIFACT.groupId}</groupId>
  <artifactId>${CHECK_ARTIFACT.artifactId}</artifactId>
  <version>${version}</version>
  <packaging>pom</packaging>
  <properties><members>${members.join(' ')}</members></properties>
</project>
`
}

export function membersIn(pom: string): readonly string[] {
  return /<members>(.+)<\/members>/.exec(pom)?.[1]?.split(' ') ?? []
}
