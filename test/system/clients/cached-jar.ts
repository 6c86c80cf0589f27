import { hash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Run } from './maven.ts'

/** Builds `target/<name>` from a project's files. The jar is reused until one of them changes. */
export async function cachedJar(
  name: string,
  files: Readonly<Record<string, string>>,
  build: (project: string) => Promise<Run>,
): Promise<string> {
  const kept = join(tmpdir(), `aether-test-jar-${hash('sha1', JSON.stringify(files))}`)
  const jar = join(kept, name)
  if (existsSync(jar)) return jar
  // Another test may be building it too: only a finished jar gets the name.
  mkdirSync(kept, { recursive: true })
  const project = mkdtempSync(join(kept, 'build-'))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, path)), { recursive: true })
    writeFileSync(join(project, path), text)
  }
  const { code, output } = await build(project)
  if (code !== 0) throw new Error(output)
  if (!existsSync(jar)) renameSync(join(project, 'target', name), jar)
  rmSync(project, { recursive: true })
  return jar
}
