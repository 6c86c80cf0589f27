/** Sums up files by library, for the people who review what crosses an air gap. */
import { compareText } from '../base/text.ts'
import { formatGav, parseLayout } from '../maven/index.ts'

export type SizedFile = { readonly path: string; readonly sizeBytes: number }

export type Contents = {
  /** Versions with their jars and other payload, by name. A file outside the layout has its path. */
  readonly libraries: readonly { readonly name: string; readonly sizeBytes: number }[]
  /** The POMs, Gradle modules and signatures. */
  readonly metadata: { readonly files: number; readonly sizeBytes: number }
}

const METADATA = /\.(?:pom|module|asc)$/

export function contentsOf(files: readonly SizedFile[]): Contents {
  const metadata = files.filter(({ path }) => METADATA.test(path))
  const payload = files.filter(({ path }) => !METADATA.test(path))
  const byLibrary = Map.groupBy(payload, ({ path }) => {
    const layout = parseLayout(path)
    return layout.kind === 'artifact' ? formatGav(layout.coordinates) : path
  })
  const libraries = [...byLibrary].map(([name, own]) => ({ name, sizeBytes: sizeOf(own) }))
  return {
    libraries: libraries.sort((a, b) => compareText(a.name, b.name)),
    metadata: { files: metadata.length, sizeBytes: sizeOf(metadata) },
  }
}

export function sizeOf(files: readonly SizedFile[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}
