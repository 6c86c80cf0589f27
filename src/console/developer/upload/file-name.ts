/** The parts of a file name that follows Maven's `artifact-version-classifier.extension`. */
export type FileName = {
  readonly artifactId: string
  readonly version: string
  readonly classifier: string
  readonly extension: string
}

/** Matches an extension with any signature or checksum suffix, such as `tar.gz` or `jar.asc`. */
const EXTENSION = /\.((?:tar\.)?[a-z]\w*(?:\.(?:asc|md5|sha\d+))*)$/i

/**
 * Common classifiers. Without a known version, any other classifier is indistinguishable from a
 * version suffix.
 */
const COMMON_CLASSIFIER = /-(sources|javadoc|tests|test-sources|all|plain|jar-with-dependencies)$/

/**
 * Splits a file name into its parts, at `version` if the name contains it. Parts that cannot be
 * determined are empty.
 */
export function parseFileName(name: string, version = ''): FileName {
  if (name === 'pom.xml') return { artifactId: '', version, classifier: '', extension: 'pom' }
  const [suffix = '', extension = ''] = EXTENSION.exec(name) ?? []
  const stem = name.slice(0, name.length - suffix.length)
  // Append a dash to the stem, so that the version is also found if no classifier follows it.
  const delimitedVersion = `-${version}-`
  const versionIndex = `${stem}-`.lastIndexOf(delimitedVersion)
  if (version !== '' && versionIndex >= 0) {
    const classifier = stem.slice(versionIndex + delimitedVersion.length)
    return { artifactId: stem.slice(0, versionIndex), version, classifier, extension }
  }
  const [classifierSuffix = '', classifier = ''] = COMMON_CLASSIFIER.exec(stem) ?? []
  const rest = stem.slice(0, stem.length - classifierSuffix.length)
  const [, artifactId = rest, parsedVersion = ''] = /^(.+?)-(\d.*)$/.exec(rest) ?? []
  return { artifactId, version: parsedVersion, classifier, extension }
}
