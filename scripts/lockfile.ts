/**
 * Removes the conditions from package-lock.json that make npm skip a native package that we need.
 * Run it after changing a dependency. `--check` only fails if there are any.
 *
 * npm silently skips an optional package whose `engines` exclude the Node that runs npm, although
 * the package will run on the bundled Node. The npm of Node 20.0 also fails to detect glibc.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

type Entry = { readonly optional?: boolean; engines?: object; libc?: string | readonly string[] }

const PATH = join(import.meta.dirname, '../package-lock.json')

function withoutConditions(text: string): string {
  const lockfile = JSON.parse(text) as { readonly packages: Readonly<Record<string, Entry>> }
  for (const entry of Object.values(lockfile.packages)) {
    if (!entry.optional) continue
    delete entry.engines
    if (entry.libc?.includes('glibc')) delete entry.libc
  }
  return `${JSON.stringify(lockfile, null, 2)}\n`
}

const { check } = parseArgs({ options: { check: { type: 'boolean' } } }).values
const committed = readFileSync(PATH, 'utf8')
const wanted = withoutConditions(committed)
if (!check) {
  writeFileSync(PATH, wanted)
} else if (wanted !== committed) {
  console.error('With package-lock.json, an older Node would miss packages. Run: npm run lockfile')
  process.exitCode = 1
}
