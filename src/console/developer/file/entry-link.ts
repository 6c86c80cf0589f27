import { readLayout } from '../../../maven/model/index.ts'
import { sourceHref } from '../../code/links.ts'
import { encodePath, href } from '../../location.ts'

const CLASS_FILE = /^(?:(?:WEB|BOOT)-INF\/classes\/|META-INF\/versions\/\d+\/)?(.+)\.class$/

/** Returns the URL at which the viewer shows an archive's entry, or the source of a class file. */
export function entryHref(repository: string, path: string, entry: string): string {
  const layout = readLayout(path)
  if (layout.kind === 'artifact') {
    const version = { ...layout.coordinates, repository }
    const className = CLASS_FILE.exec(entry)?.[1]?.replaceAll('/', '.')
    if (className) return sourceHref(version, '', { class: className })
    const isSourcesJar = version.classifier === 'sources' && version.extension === 'jar'
    if (isSourcesJar) return sourceHref(version, entry)
  }
  return href`/entries/${repository}/` + encodePath(path) + href`?entry=${entry}`
}
