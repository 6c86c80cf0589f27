/** The repository of a large company, for benchmarks. Its files are small: only their number counts. */
import { crc32 } from 'node:zlib'

export const FILES_PER_VERSION = 4
const VERSIONS_PER_ARTIFACT = 5
const CLASSES_PER_JAR = 20

/** It has the most versions, and all other artifacts depend on it. */
export const LARGE = { groupId: 'com.acme.base', artifactId: 'core', className: 'Core' }

const TOPICS = ['billing', 'orders', 'search', 'identity', 'ledger', 'shipping', 'catalog']

export function artifactAt(index: number) {
  const artifactId = `${TOPICS[index % TOPICS.length]}-service${index}`
  return { groupId: `com.acme.team${index % 200}`, artifactId, className: `Service${index}Client` }
}

/** Those of `LARGE` come first, by default a fiftieth of all. */
export function* versionsFor(files: number, ofLarge = Math.max(101, Math.floor(files / 200))) {
  const count = Math.floor(files / FILES_PER_VERSION)
  for (let at = 0; at < ofLarge; at++) yield { ...LARGE, version: `1.${at}` }
  for (let at = 0; at < count - ofLarge; at++) {
    const artifact = artifactAt(Math.floor(at / VERSIONS_PER_ARTIFACT))
    yield { ...artifact, version: `1.${at % VERSIONS_PER_ARTIFACT}` }
  }
}

/** Paths with their bytes, the main jar first. */
export function filesOf({ groupId, artifactId, version, className }): [string, Buffer][] {
  const directory = groupId.replaceAll('.', '/')
  const stem = `${directory}/${artifactId}/${version}/${artifactId}-${version}`
  const ids = (g, a, v) =>
    `<groupId>${g}</groupId><artifactId>${a}</artifactId><version>${v}</version>`
  const needs = [ids(LARGE.groupId, LARGE.artifactId, '1.2'), ids('org.slf4j', 'slf4j-api', '2.0')]
  const pom = `<project>${ids(groupId, artifactId, version)}<name>${artifactId}</name>
    <description>What the teams of ${groupId} use to reach ${artifactId}, with its models.</description>
    <dependencies>${needs.map((each) => `<dependency>${each}</dependency>`).join('')}</dependencies>
  </project>`
  const numbered = Array.from({ length: CLASSES_PER_JAR - 2 }, (_, at) => `${className}Part${at}`)
  const classes = [className, 'Config', ...numbered].map((name) => `${directory}/${name}.class`)
  return [
    [`${stem}.jar`, zipOf(classes, version)],
    [`${stem}.pom`, Buffer.from(pom)],
    [`${stem}-sources.jar`, zipOf(['Main.java'], `class Main {} // ${stem}`)],
    [`${stem}.module`, Buffer.from(JSON.stringify({ stem }))],
  ]
}

/** Uncompressed entries with one content. yazl would take longer than the server. */
export function zipOf(names: readonly string[], text: string): Buffer {
  const content = Buffer.from(text)
  const [local, central] = [[], []]
  let offset = 0
  for (const name of names.map((each) => Buffer.from(each))) {
    const [header, record] = [Buffer.alloc(30), Buffer.alloc(46)]
    header.writeUInt32LE(0x04034b50, 0)
    header.writeUInt32LE(crc32(content), 14)
    header.writeUInt32LE(content.length, 18)
    header.writeUInt32LE(content.length, 22)
    header.writeUInt16LE(name.length, 26)
    record.writeUInt32LE(0x02014b50, 0)
    header.copy(record, 6, 4)
    record.writeUInt32LE(offset, 42)
    local.push(header, name, content)
    central.push(record, name)
    offset += header.length + name.length + content.length
  }
  const [directory, end] = [Buffer.concat(central), Buffer.alloc(22)]
  end.writeUInt32LE(0x06054b50, 0)
  end.writeUInt16LE(names.length, 8)
  end.writeUInt16LE(names.length, 10)
  end.writeUInt32LE(directory.length, 12)
  end.writeUInt32LE(offset, 16)
  return Buffer.concat([...local, directory, end])
}
