/**
 * Prints the heavy test files of the areas that differ from a commit, for `test:all -- --changed`.
 * Uncommitted and new files count too.
 */
import { execFileSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { dirname } from 'node:path'
import { ALL_TESTS, tierOf } from './suites.ts'

const EVERYTHING = ['']
const INSTALLATION = [
  'cli/build',
  'cli/first-build',
  'cli/pack',
  'system/first-commands/',
  'system/package/',
]

/** The starts of the test paths that cover a path, in addition to `test/x` for `src/x`. */
const AREAS: Readonly<Record<string, readonly string[]>> = {
  'package-lock.json': EVERYTHING,
  'src/base/': EVERYTHING,
  'test/support/': EVERYTHING,
  'src/api-types/': ['node/api/', 'cli/', 'system/house/'],
  'src/backup/': ['node/released', 'system/package/recovery'],
  'src/bootstrap/': ['platform/services/'],
  'src/build-tools/': ['system/clients/'],
  'src/bundle-format/': ['cli/commands/mirror/'],
  'src/cache/': ['platform/cluster/caches', 'system/clients/redis'],
  'src/cli/': ['system/house/'],
  'src/client/': ['cli/'],
  'src/cluster/': ['system/sim/', 'system/nemesis/'],
  'src/configuration/': ['cli/commands/config/', 'node/released'],
  'src/maven/': ['system/clients/'],
  'src/migration/': ['cli/commands/migrate/', 'cli/commands/import/'],
  'src/mirror/': ['cli/commands/mirror/', 'system/clients/mirror'],
  'src/node/': ['system/house/'],
  'src/node/backup/': ['backup/'],
  'src/outbound/': ['maven/proxy/', 'maven/protocol/proxy'],
  'src/routing/': ['platform/slice-routes'],
  'src/safeguards/': ['cli/commands/doctor/', 'console/safeguards'],
  'src/storage/': ['node/released', 'node/cold-disk', 'system/clients/crash'],
  'lib/java/': ['java/'],
  'lib/slice/': ['slice/', 'platform/'],
  'test/system/hosts/': ['system/clients/hosts', 'system/clients/node-failure'],
  'bin/': INSTALLATION,
  'scripts/': [...INSTALLATION, 'dev/'],
  'package.json': INSTALLATION,
  'deploy/': ['system/deploy/', 'system/package/', 'system/containers/'],
  Dockerfile: ['system/containers/'],
  'compose.yaml': ['system/containers/'],
  'examples/': [
    'java/',
    'platform/design-examples/',
    'platform/spring-orders',
    'system/clients/lessons',
  ],
  'README.md': ['system/clients/lessons'],
  'docs/start/': ['system/clients/lessons'],
  'docs/reference/': ['system/house/'],
}

export function heavyTestsOf(changed: readonly string[], files: readonly string[]): string[] {
  const starts = [...new Set(changed.flatMap((path) => testPathsOf(path, files)))]
  return files.filter(
    (file) => starts.some((start) => file.startsWith(start)) && tierOf(file) === 'heavy',
  )
}

function testPathsOf(path: string, files: readonly string[]): string[] {
  if (path.endsWith('.test.ts')) return [path]
  if (/^(src|test|lib)\/.*\.md$/.test(path)) return []
  const starts = Object.entries(AREAS)
    .flatMap(([start, tests]) => (path.startsWith(start) ? tests : []))
    .map((start) => `test/${start}`)
  const [top, area] = path.split('/')
  if (top === 'src') starts.push(`test/${area}/`)
  if (top === 'test') starts.push(nearestFolderWithTests(path, files))
  return starts
}

function nearestFolderWithTests(path: string, files: readonly string[]): string {
  const folder = dirname(path)
  const hasTests = folder === 'test' || files.some((file) => file.startsWith(`${folder}/`))
  return hasTests ? `${folder}/` : nearestFolderWithTests(folder, files)
}

if (import.meta.main) {
  const git = (...args: string[]) => execFileSync('git', args, { encoding: 'utf8' }).split('\0')
  const changed = git('diff', '-z', '--name-only', '--no-renames', process.argv[2] ?? 'HEAD', '--')
  const added = git('ls-files', '-z', '--others', '--exclude-standard')
  for (const file of heavyTestsOf([...changed, ...added], globSync(ALL_TESTS).sort()))
    console.log(file)
}
