import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { stringify } from 'smol-toml'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { SERVICE_GROUP } from '../../../slice/index.ts'
import { DESCRIPTOR_PATH, parseDescriptor } from '../../../slice/service/index.ts'
import { mainOf } from './bundle.ts'
import type { JarEntry } from './jar.ts'
import type { SliceProject } from './project.ts'

/** Importing a module takes a second; one that awaits a connection may take for ever. */
const IMPORT_MS = 30_000

/**
 * Writes the descriptions to a file, since the module may print, and ends whatever it has begun.
 */
const DESCRIBE = `
const { slice } = await import(process.argv[1])
const methods = (slice?.admin ?? []).map((method) => method.describe())
process.getBuiltinModule('node:fs').writeFileSync(process.argv[2], JSON.stringify(methods))
process.exit(0)`

/**
 * The descriptor for the jar of a service: its `service.toml`, and the admin methods that its
 * module declares. None for other slices. `entries` are the module and the further files of the
 * jar.
 */
export async function descriptorOf(
  project: SliceProject,
  entries: readonly JarEntry[],
): Promise<Result<readonly JarEntry[], Failure>> {
  const path = join(project.folder, 'service.toml')
  const shown = relative('', path)
  if (project.groupId !== SERVICE_GROUP) {
    if (!existsSync(path)) return ok([])
    const next = `Set in package.json: "aether": { "group": "${SERVICE_GROUP}" }`
    return err(
      refused(
        `${shown} describes a service, ` +
          `but the project's group is ${project.groupId} instead of ${SERVICE_GROUP}`,
        next,
      ),
    )
  }
  const written = existsSync(path) ? await readFile(path, 'utf8') : ''
  const admin = await adminTables(project, entries)
  if (!admin.ok) return admin
  const contents = Buffer.from(written + admin.value)
  const parsed = parseDescriptor(contents)
  if (parsed.ok) return ok([{ name: DESCRIPTOR_PATH, contents }])
  const lines = parsed.error.detail.split('\n')
  return err({ ...refused(`the descriptor of ${project.artifactId} is not valid:`), lines })
}

/** Imports the module in a process of its own, without starting the slice. */
async function adminTables(
  project: SliceProject,
  entries: readonly JarEntry[],
): Promise<Result<string, Failure>> {
  const directory = await mkdtemp(join(tmpdir(), 'aether-describe-'))
  try {
    for (const { name, contents } of entries) {
      const file = join(directory, 'jar', name)
      await mkdir(dirname(file), { recursive: true })
      await writeFile(file, contents)
    }
    const main = pathToFileURL(join(directory, 'jar', mainOf(project))).href
    const output = join(directory, 'admin.json')
    const args = ['--input-type=module', '--eval', DESCRIBE, main, output]
    await promisify(execFile)(process.execPath, args, { cwd: directory, timeout: IMPORT_MS })
    const admin: readonly object[] = JSON.parse(await readFile(output, 'utf8'))
    return ok(admin.length === 0 ? '' : `\n${stringify({ admin })}`)
  } catch (cause) {
    const { stderr = '', message, killed } = cause as Error & { stderr?: string; killed?: boolean }
    const thrown = /^\w*Error\b.*/m.exec(stderr)?.[0] ?? (stderr.trim() || message)
    const reason = killed ? `importing the module takes more than ${IMPORT_MS / 1_000} s` : thrown
    const next =
      'The build imports the module, which runs its top-level code. Move code that needs a node or the network into start().'
    return err(
      refused(`the admin methods of ${project.artifactId} cannot be read: ${reason}`, next),
    )
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
