/** The names in the model of whole versions, their dependencies and their advisories. */
export const APP = 'com.acme:app'
export const LIB = 'com.acme:lib'
export const PLUGIN = 'com.acme:tool_2.12_1.0'
/** Hosted, and hidden from the token `ci`. */
export const SECRET = 'org.secret:core'
/** The upstream has these two. An advisory covers all versions but the last, which is new. */
export const PARSER = 'org.flawed:parser'
export const UPSTREAM_PLUGIN = 'org.flawed:tool_2.12_1.0'
export const FIXED = '2.0'

export const LIBRARY_VERSIONS = ['1.2', '1.10', FIXED]
export const PRODUCT_VERSIONS = ['5.0', '5.1']

export const RANGES = { '[1,2)': ['1.2', '1.10'], '[1,3)': LIBRARY_VERSIONS }

/** A version's file besides its jar and POM. The first has a classifier, the others no Maven name. */
export const EXTRAS = ['-all.jar', 'dist.zip', 'jars/extra.jar']

export type Release = {
  /** A hosted repository, the proxy, or `stage`. */
  repository: string
  /** `g:a:v` */
  name: string
  /** Its only dependency, with a version or a range. */
  needs?: string
  extra?: string
  /** What the extra file holds. */
  packs?: 'flaw' | 'unreadable'
}

export const UPSTREAM_RELEASES: Release[] = [PARSER, UPSTREAM_PLUGIN].flatMap((artifact) =>
  LIBRARY_VERSIONS.map((version) => ({
    repository: 'central',
    name: `${artifact}:${version}`,
    extra: 'jars/extra.jar',
  })),
)

/** Each module needs the one before it, so they are published one after the other. */
export function chainOf(needs: string | undefined): Release[] {
  const nameAt = (at) => `com.acme.chain:module${at}:7.0`
  return Array.from({ length: 12 }, (_, at) => ({
    repository: 'stage',
    name: nameAt(at),
    needs: at === 0 ? needs : nameAt(at - 1),
  }))
}

export const artifactOf = (name: string) => name.slice(0, name.lastIndexOf(':'))
export const versionOf = (name: string) => name.slice(name.lastIndexOf(':') + 1)

export function directoryOf(artifact: string): string {
  const [groupId, artifactId] = artifact.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}`
}

/** Returns the paths of the jar, the POM and the extra file. sbt leaves its suffix out of them. */
export function pathsOf({ name, extra }: Release): string[] {
  const directory = `${directoryOf(name)}/${versionOf(name)}`
  const stem = `${name.split(':')[1].replace(/_.*/, '')}-${versionOf(name)}`
  const names = [`${stem}.jar`, `${stem}.pom`, extra?.replace(/^-/, `${stem}-`)]
  return names.filter(Boolean).map((file) => `${directory}/${file}`)
}
