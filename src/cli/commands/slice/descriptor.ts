import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { stringify } from 'smol-toml'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { SERVICE_GROUP } from '../../../slice/index.ts'
import { DESCRIPTOR_PATH, parseDescriptor } from '../../../slice/service/index.ts'
import { mainModulePath } from './bundle.ts'
import type { JarEntry } from './jar.ts'
import type { SliceProject } from './project.ts'

/**
 * Import timeout. An import takes about a second, but a module that awaits a connection may hang.
 */
const IMPORT_TIMEOUT_MS = 30_000

/**
 * Script that describes a module's admin methods. It writes to a file because the module may print
 * to stdout, and exits explicitly because the module may have started background work.
 */
const DESCRIBE_SCRIPT = `
const { slice } = await import(process.argv[1])
const methods = (slice?.admin ?? []).map((method) => method.describe())
process.getBuiltinModule('node:fs').writeFileSync(process.argv[2], JSON.stringify(methods))
process.exit(0)`

/**
 * Builds the descriptor for a service jar from its `service.toml` and the admin methods that its
 * module declares. Returns no entries for other slices. `entries` are the jar's module and extra
 * files.
 */
export async function buildDescriptor(
  project: SliceProject,
  entries: readonly JarEntry[],
): Promise<Result<readonly JarEntry[], Failure>> {
  const path = join(project.folder, 'service.toml')
  const displayPath = relative('', path)
  if (project.groupId !== SERVICE_GROUP) {
    if (!existsSync(path)) return ok([])
    const next = `Set in package.json: "aether": { "group": "${SERVICE_GROUP}" }`
    return err(
      refused(
        `${displayPath} describes a service, ` +
          `but the project's group is ${project.groupId} instead of ${SERVICE_GROUP}`,
        next,
      ),
    )
  }
  const serviceToml = existsSync(path) ? decodeUserText(await readFile(path)) : ''
  const admin = await readAdminTables(project, entries)
  if (!admin.ok) return admin
  const contents = Buffer.from(serviceToml + admin.value)
  const parsed = parseDescriptor(contents)
  if (parsed.ok) return ok([{ name: DESCRIPTOR_PATH, contents }])
  const lines = parsed.error.detail.split('\n')
  return err({ ...refused(`the descriptor of ${project.artifactId} is not valid:`), lines })
}

/**
 * Returns the module's admin methods as TOML tables. Imports the module in a child process, without
 * starting the slice.
 */
async function readAdminTables(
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
    const main = pathToFileURL(join(directory, 'jar', mainModulePath(project))).href
    const output = join(directory, 'admin.json')
    const args = ['--input-type=module', '--eval', DESCRIBE_SCRIPT, main, output]
    await promisify(execFile)(process.execPath, args, {
      cwd: directory,
      timeout: IMPORT_TIMEOUT_MS,
    })
    const admin: readonly object[] = JSON.parse(await readFile(output, 'utf8'))
    return ok(admin.length === 0 ? '' : `\n${stringify({ admin })}`)
  } catch (cause) {
    const reason = describeImportError(cause as ImportError)
    const next =
      'The build imports the module, which runs its top-level code. Move code that needs a node or the network into start().'
    return err(
      refused(`the admin methods of ${project.artifactId} cannot be read: ${reason}`, next),
    )
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

type ImportError = Error & { readonly stderr?: string; readonly killed?: boolean }

function describeImportError({ stderr = '', message, killed }: ImportError): string {
  if (killed) return `importing the module takes more than ${IMPORT_TIMEOUT_MS / 1_000} s`
  const errorLine = /^\w*Error\b.*/m.exec(stderr)?.[0]
  if (errorLine !== undefined) return errorLine
  return stderr.trim() || message
}
