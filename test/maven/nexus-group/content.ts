/** The files of the sequences. Their bytes say which repository they come from. */
import { hash } from 'node:crypto'

const SUFFIXES = { pom: '.pom', jar: '.jar', sources: '-sources.jar' }

export const sha1Of = (bytes) => hash('sha1', bytes)

export function directoryOf({ artifact }): string {
  const [groupId, artifactId] = artifact.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}`
}

export const versionsPathOf = (step) => `${directoryOf(step)}/maven-metadata.xml`
export const snapshotPathOf = (step) => `${directoryOf(step)}/${step.version}/maven-metadata.xml`

export function pathOf(step, file): string {
  const name = `${step.artifact.split(':')[1]}-${fileVersionOf(step)}${SUFFIXES[file]}`
  return `${directoryOf(step)}/${step.version}/${name}`
}

export function bytesOf(step, file, source): Buffer {
  if (file === 'pom') {
    const project = `<modelVersion>4.0.0</modelVersion>${coordinatesOf(step)}<version>${step.version}</version>`
    return Buffer.from(`<project>${project}<name>${source}</name></project>`)
  }
  // An empty zip archive with a comment.
  const comment = Buffer.from(`${pathOf(step, file)} from ${source}`)
  const end = Buffer.alloc(22)
  end.writeUInt32LE(0x06054b50)
  end.writeUInt16LE(comment.length, 20)
  return Buffer.concat([end, comment])
}

/** The metadata files after the last of `published`, as Maven writes them in a deploy. */
export function metadataOf(published): Map<string, string> {
  const last = published.at(-1)
  const ofArtifact = published.filter(({ artifact }) => artifact === last.artifact)
  const versions = [...new Set(ofArtifact.map(({ version }) => `<version>${version}</version>`))]
  const updated = `<lastUpdated>${timeOf(published.length).replace('.', '')}</lastUpdated>`
  const list = `<versioning><versions>${versions.join('')}</versions>${updated}</versioning>`
  const files = new Map()
  if (last.build !== undefined) files.set(snapshotPathOf(last), snapshotMetadataOf(last))
  return files.set(versionsPathOf(last), `<metadata>${coordinatesOf(last)}${list}</metadata>`)
}

function snapshotMetadataOf(step): string {
  const timestamp = timeOf(step.build)
  const updated = timestamp.replace('.', '')
  const files = ['pom', 'jar'].map(
    (extension) =>
      `<snapshotVersion><extension>${extension}</extension><value>${fileVersionOf(step)}</value><updated>${updated}</updated></snapshotVersion>`,
  )
  return `<metadata modelVersion="1.1.0">${coordinatesOf(step)}<version>${step.version}</version>
    <versioning>
      <snapshot><timestamp>${timestamp}</timestamp><buildNumber>${step.build}</buildNumber></snapshot>
      <lastUpdated>${updated}</lastUpdated>
      <snapshotVersions>${files.join('')}</snapshotVersions>
    </versioning></metadata>`
}

function coordinatesOf({ artifact }): string {
  const [groupId, artifactId] = artifact.split(':')
  return `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
}

export function fileVersionOf({ version, build }): string {
  return build === undefined ? version : version.replace('SNAPSHOT', `${timeOf(build)}-${build}`)
}

/** Returns a SNAPSHOT timestamp that grows with `minutes`. */
function timeOf(minutes: number): string {
  const time = new Date(Date.UTC(2024, 0, 1, 0, minutes)).toISOString()
  return time.slice(0, 19).replace(/[-:]/g, '').replace('T', '.')
}
