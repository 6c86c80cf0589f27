/** Records in the format of OSV, and exports of them. */
import { buffer } from 'node:stream/consumers'
import { ZipFile } from 'yazl'

export const LOG4J = 'org.apache.logging.log4j:log4j-core'

/** An entry of `affected` with one range: `affected('g:a', 'introduced 0', 'fixed 1.2')`. */
export function affected(name: string, ...events: readonly string[]) {
  const parsed = events.map((event) => Object.fromEntries([event.split(' ')]))
  return { package: { ecosystem: 'Maven', name }, ranges: [{ type: 'ECOSYSTEM', events: parsed }] }
}

export function record(id: string, severity: string | undefined, entries, more = {}) {
  const modified = new Date().toISOString()
  const summary = `Summary of ${id}`
  return { id, modified, summary, affected: entries, database_specific: { severity }, ...more }
}

/**
 * The ids and ranges of GHSA-jfh8-c2jp-5v3q in the GitHub Advisory Database
 * (github.com/github/advisory-database), by GitHub and its contributors, CC BY 4.0. Shortened.
 */
export const LOG4SHELL = record(
  'GHSA-jfh8-c2jp-5v3q',
  'CRITICAL',
  [
    affected(LOG4J, 'introduced 2.13.0', 'fixed 2.15.0'),
    affected(LOG4J, 'introduced 2.0-beta9', 'fixed 2.3.1'),
    affected(LOG4J, 'introduced 2.4', 'fixed 2.12.2'),
  ],
  { aliases: ['CVE-2021-44228'], summary: 'Remote code injection in Log4j' },
)

/** A zip file as OSV exports it. A text stands for a file with that content. */
export function exportOf(records: readonly (object | string)[], compress = true): Promise<Buffer> {
  const zip = new ZipFile()
  for (const [at, each] of records.entries()) {
    const content = typeof each === 'string' ? each : JSON.stringify(each)
    zip.addBuffer(Buffer.from(content), `${each.id ?? at}.json`, { compress, mtime: new Date(0) })
  }
  zip.end()
  return buffer(zip.outputStream)
}
