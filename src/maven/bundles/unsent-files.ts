/** Compares a site's records of sent files with what it needs, and with what it asks for. */
import { parentOf } from '../model/selector.ts'
import { parseName, type Sent, type Site } from './site-store.ts'
import { filesOfLine } from './wanted-rules.ts'

/** Returns the recorded paths that no export of this round has sent. */
export function unsentPaths(site: Site): readonly string[] {
  const sent = new Set(currentRecords(site).map(([name]) => parseName(name).path))
  return site.wanted.map((name) => parseName(name).path).filter((path) => !sent.has(path))
}

/**
 * Returns the records of the sent files that the lines name. A `g:a:v` names the whole version, and
 * a line with a classifier or another type only that file and the version's metadata.
 */
export function sentAmong(site: Site, lines: readonly string[]): ReadonlyMap<string, Sent> {
  const named = new Set(
    lines.flatMap((line) => {
      const [pom, file] = filesOfLine(line)
      if (pom === undefined || file === undefined) return []
      const { classifier, extension } = file.coordinates
      if (classifier === undefined && ['jar', 'pom'].includes(extension)) return pom.directory
      return [file.path, pom.path, pom.path.replace(/pom$/, 'module')]
    }),
  )
  const isNamed = (path: string) =>
    named.has(parentOf(path)) || named.has(path.replace(/\.asc$/, ''))
  return new Map(currentRecords(site).filter(([name]) => isNamed(parseName(name).path)))
}

function currentRecords({ sent, round }: Site) {
  return [...sent].filter(([, record]) => record.round === round && !record.isWithdrawn)
}
