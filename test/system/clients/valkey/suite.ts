import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { run } from '../maven.ts'

/** Where it is kept from run to run. */
const HOME = join(tmpdir(), 'aether-test-valkey')

/** What in the tests concerns only their own server, and ends them at any other one. */
const CHANGES: readonly (readonly [file: RegExp, text: RegExp, by: string])[] = [
  // Functions are not there to be removed, and settings not for clients.
  [/support\/server\.tcl$/, /^ *r function flush$/gm, ''],
  [/support\/util\.tcl$/, /set mayfail 0/g, 'set mayfail 1'],
  [/\.tcl$/, /^( *)(r config set .*)$/gm, '$1catch {$2}'],
]

/** Of their own server's inner workings. */
const LEFT_OUT = ['debug', 'repl', 'config-maxmemory', 'config-resetstat', 'save', 'pfdebug']

/** Near it the suite looks for ports of its own: below those that the system gives out, and elsewhere for another run. */
const PORT = 21_000 + (process.pid % 100) * 100

export type Outcome = { readonly passed: readonly string[]; readonly failed: readonly string[] }

/** The tests of Valkey for its commands, as Debian and Ubuntu have them in the source of Redis 7.0, from which Valkey comes. */
export class Suite {
  readonly #directory: string

  private constructor(directory: string) {
    this.#directory = directory
  }

  static async fetch(): Promise<Suite> {
    const home = `${HOME}-${process.getuid?.()}-${hash('sha1', CHANGES.join())}`
    const find = () => readdirSync(home).find((name) => /^redis-\d[\d.]*$/.test(name))
    mkdirSync(home, { recursive: true })
    if (find() === undefined) await fetchSource(home)
    return new Suite(join(home, find() ?? ''))
  }

  /** Runs the tests of a file, but for some, against the server at this port of loopback. */
  async run(
    unit: string,
    port: number,
    without: readonly string[] = [],
  ): Promise<Outcome & { readonly output: string }> {
    const { output } = await run(
      'timeout',
      [
        ...['300', 'tclsh', 'tests/test_helper.tcl', '--single', unit, '--clients', '1'],
        ...['--host', '127.0.0.1', '--port', `${port}`, '--durable'],
        ...['--ignore-encoding', '--ignore-digest', '--baseport', `${PORT}`],
        ...without.flatMap((name) => ['--skiptest', name]),
        ...['--tags', LEFT_OUT.map((need) => `-needs:${need}`).join(' ')],
      ],
      { cwd: this.#directory },
    )
    const lines = stripVTControlCharacters(output).split('\n')
    const named = (pattern: RegExp) => [
      ...new Set(lines.flatMap((line) => pattern.exec(line)?.[1]?.trim() ?? [])),
    ]
    const failed = named(/^\[(?:err|exception)\]: (.*?)(?: in tests\/\S+)?$/)
    const passed = named(/^\[ok\]: (.*) \(\d+ ms\)$/).filter((name) => !failed.includes(name))
    return { passed, failed, output }
  }
}

/** Gets it with the system's package manager, from where that gets everything. */
async function fetchSource(home: string): Promise<void> {
  const lists = join(home, 'lists')
  const sources = join(home, 'sources')
  for (const directory of [join(lists, 'partial'), sources]) {
    mkdirSync(directory, { recursive: true })
  }
  // Mostly packages are configured, and not their sources.
  for (const file of configured()) {
    const text = readFileSync(file, 'utf8').replace(/^Types:.*/gm, 'Types: deb-src')
    const name = file.split('/').at(-1) ?? ''
    writeFileSync(join(sources, name), text.replace(/^deb /gm, 'deb-src '))
  }
  const options = {
    'Dir::Etc::SourceList': '/dev/null',
    'Dir::Etc::SourceParts': sources,
    'Dir::State::Lists': lists,
    'Dir::Cache': home,
  }
  const flags = Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`])
  // Some that are configured may have no sources.
  const { output } = await run('apt-get', [...flags, 'update'], { cwd: home })
  const download = [...flags, 'source', '--download-only', 'redis']
  const got = await run('apt-get', download, { cwd: home })
  const archive = readdirSync(home).find((name) => name.endsWith('.orig.tar.gz'))
  if (archive === undefined) throw new Error(`no source of Redis:\n${output}${got.output}`)
  const unpacked = join(home, 'unpacked')
  mkdirSync(unpacked, { recursive: true })
  const { code, output: fault } = await run('tar', ['-xzf', join(home, archive)], { cwd: unpacked })
  if (code !== 0) throw new Error(fault)
  const [name = ''] = readdirSync(unpacked)
  adapt(join(unpacked, name, 'tests'))
  renameSync(join(unpacked, name), join(home, name))
  for (const left of [lists, sources, unpacked]) rmSync(left, { recursive: true })
}

function configured(): readonly string[] {
  const parts = '/etc/apt/sources.list.d'
  const files = readdirSync(parts).filter((name) => /\.(list|sources)$/.test(name))
  const main = readdirSync('/etc/apt').filter((name) => name === 'sources.list')
  return [...main.map((name) => join('/etc/apt', name)), ...files.map((name) => join(parts, name))]
}

function adapt(tests: string): void {
  for (const name of readdirSync(tests, { recursive: true, encoding: 'utf8' })) {
    const path = join(tests, name)
    const changes = CHANGES.filter(([file]) => file.test(path))
    if (changes.length === 0) continue
    const text = readFileSync(path, 'latin1')
    const changed = changes.reduce((now, [, what, by]) => now.replace(what, by), text)
    writeFileSync(path, changed, 'latin1')
  }
}
