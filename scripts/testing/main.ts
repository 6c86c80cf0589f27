/** `npm test`: builds what has changed, and runs the selected tests. */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, realpathSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { parseCLI, startVitest } from 'vitest/node'
import { errorMessage } from '../../src/base/text.ts'
import { compileIfChanged } from '../compile.ts'
import { needsContainers, selectTests } from './selection.ts'
import { ALL_TESTS } from './suites.ts'

const USAGE = `npm test                     the quick tests
npm test -- <file>[:line]    one file or test, whatever its tier
npm test -- <folder>         the folder's quick tests, or with --all those of every tier
npm test -- <path> --watch   runs again after each change

Other options, such as -t <title>, go to Vitest: npm run vitest -- --help`

const args = process.argv.slice(2)
if (args.includes('--help') || args.includes('-h')) {
  console.log(USAGE)
  process.exit(0)
}

const isAll = args.includes('--all')
const { filter, options } = parseArguments()
const known = globSync(ALL_TESTS)
const files = (filter.length === 0 && isAll ? ['test'] : filter).flatMap((word) => {
  const selected = selectTests(fromRoot(word), known, isAll)
  return selected.ok ? selected.value : fail(selected.error)
})

const isBuilt = files.some(needsContainers) ? buildImage() : await compileIfChanged()
if (!isBuilt) process.exit(1)

options.watch ??= false
options.includeTaskLocation ??= files.some((file) => file.includes(':'))
if (files.length === 0) {
  options.project ??= ['unit']
  process.env['AETHER_TEST_BRIEF'] = '1'
}
const vitest = await startVitest(files, options)
if (!vitest.shouldKeepServer()) await vitest.exit()

function parseArguments(): ReturnType<typeof parseCLI> {
  try {
    return parseCLI(['vitest', ...args.filter((arg) => arg !== '--all')])
  } catch (cause) {
    return fail(`${errorMessage(cause)}\n\n${USAGE}`)
  }
}

/** Resolves a path that was typed in any folder, since npm runs a script in the checkout's root. */
function fromRoot(word: string): string {
  const name = word.replace(/:\d+$/, '')
  const path = [resolve(process.env['INIT_CWD'] ?? '.', name), resolve(name)]
    .filter((candidate) => existsSync(candidate))
    .map((candidate) => relative('.', realpathSync(candidate)))
    .find((candidate) => `${candidate}/`.startsWith('test/'))
  return path === undefined ? word : path + word.slice(name.length)
}

function buildImage(): boolean {
  return (
    spawnSync('npm', ['run', '--silent', 'image', '--', '--quiet'], { stdio: 'inherit' }).status ===
    0
  )
}

function fail(reason: string): never {
  console.error(`npm test: ${reason}`)
  process.exit(2)
}
