/** What the name of a file suggests, by Maven's habit: `artifact-version-classifier.extension`. */
export type FileName = {
  readonly artifactId: string
  readonly version: string
  readonly classifier: string
  readonly extension: string
}

/** With the signature or checksum that may follow it: `tar.gz`, `jar.asc`. */
const EXTENSION = /\.((?:tar\.)?[a-z]\w*(?:\.(?:asc|md5|sha\d+))*)$/i

/** Other classifiers cannot be told from the end of a version that is unknown. */
const USUAL_CLASSIFIER = /-(sources|javadoc|tests|test-sources|all|plain|jar-with-dependencies)$/

/** `version` is used if the name has it. Whatever the name does not tell is empty. */
export function readFileName(name: string, version = ''): FileName {
  if (name === 'pom.xml') return { artifactId: '', version, classifier: '', extension: 'pom' }
  const [suffix = '', extension = ''] = EXTENSION.exec(name) ?? []
  const stem = name.slice(0, name.length - suffix.length)
  const at = version === '' ? -1 : `${stem}-`.lastIndexOf(`-${version}-`)
  if (at >= 0) {
    const classifier = stem.slice(at + version.length + 2)
    return { artifactId: stem.slice(0, at), version, classifier, extension }
  }
  const [ending = '', classifier = ''] = USUAL_CLASSIFIER.exec(stem) ?? []
  const rest = stem.slice(0, stem.length - ending.length)
  const [, artifactId = rest, found = ''] = /^(.+?)-(\d.*)$/.exec(rest) ?? []
  return { artifactId, version: found, classifier, extension }
}
