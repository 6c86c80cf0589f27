/** Builds the program with source maps, and rebuilds only the parts whose sources have changed. */
import { randomUUID } from 'node:crypto'
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { BuildOptions } from 'esbuild'
import manifest from '../../package.json' with { type: 'json' }
import { buildConsole } from '../../scripts/build-console.ts'
import { type File, replaceDirectory } from '../../scripts/build-output.ts'
import {
  bundle,
  descriptorSourceOf,
  type Executable,
  MODULE_HOST,
  PROGRAM,
  packService,
  RUNNER,
  SERVICES,
  type Service,
} from '../../scripts/build-server.ts'
import { buildManual } from '../../scripts/manual/build.ts'
import { allowInspector, withDebugEntry } from './debugging.ts'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The maps are inline, because a node extracts only the module from the repository's jar. */
const WITH_SOURCE_MAPS: BuildOptions = {
  sourcemap: 'inline',
  sourceRoot: pathToFileURL(ROOT).href,
  minifyWhitespace: false,
  lineLimit: 0,
}

type Part = {
  readonly name: string
  readonly directory: string
  readonly needsRestart: boolean
  build(): Promise<Output>
}

/** `inputs` are files and folders, relative to the checkout. */
type Output = { readonly files: readonly File[]; readonly inputs: readonly string[] }

export class DevBuild {
  readonly launcher: string
  readonly #home: string
  readonly #parts: readonly Part[]
  /** The outputs that match their sources. */
  readonly #outputs = new Map<Part, Output>()
  readonly #unwritten = new Set<Part>()

  /** Lays out `home` like an installed package. */
  constructor(home: string, inspectorPort: number | undefined) {
    this.#home = home
    this.launcher = join(home, 'bin/aether.mjs')
    this.#parts = [
      executablePart('server', PROGRAM, inspectorPort),
      executablePart('runner', RUNNER, inspectorPort),
      executablePart('module host', MODULE_HOST, inspectorPort),
      ...SERVICES.map((service) => servicePart(service, home)),
      CONSOLE,
      MANUAL,
    ]
    mkdirSync(join(home, 'lib'), { recursive: true })
    for (const path of ['bin/aether.mjs', 'package.json'])
      cpSync(join(ROOT, path), join(home, path))
    for (const path of ['node_modules', 'lib/slice', 'lib/maven']) {
      symlinkSync(join(ROOT, path), join(home, path))
    }
  }

  invalidate(changedPaths: readonly string[]): void {
    const changed = new Set(changedPaths.flatMap(withAncestors))
    for (const [part, { inputs }] of this.#outputs) {
      if (inputs.some((input) => changed.has(input))) this.#outputs.delete(part)
    }
  }

  /**
   * Builds and writes the outdated parts, and returns them. If one fails, prints why, writes
   * nothing, and returns undefined.
   */
  async update(): Promise<readonly Part[] | undefined> {
    const outdated = () => this.#parts.filter((part) => !this.#outputs.has(part))
    await Promise.all(outdated().map((part) => this.#build(part)))
    if (outdated().length > 0) {
      console.error('The build failed. It runs again when you save a file.')
      return undefined
    }
    const updated = this.#parts.filter((part) => this.#unwritten.delete(part))
    for (const directory of new Set(updated.map((part) => part.directory))) {
      const outputs = [...this.#outputs].filter(([part]) => part.directory === directory)
      const files = outputs.flatMap(([, output]) => output.files)
      await replaceDirectory(join(this.#home, directory), files)
    }
    return updated
  }

  async #build(part: Part): Promise<void> {
    try {
      this.#outputs.set(part, await part.build())
      this.#unwritten.add(part)
    } catch (cause) {
      const isPrintedByEsbuild = cause instanceof Error && 'warnings' in cause
      if (!isPrintedByEsbuild) console.error(`${part.name}:`, cause)
    }
  }
}

const CONSOLE: Part = {
  name: 'console',
  directory: 'dist/console',
  needsRestart: false,
  build: () => buildConsole(ROOT, { entry: 'test/dev/browser.ts', isDevelopment: true }),
}

const MANUAL: Part = {
  name: 'manual',
  directory: 'dist/manual',
  needsRestart: false,
  async build() {
    const { files, inputs } = await buildManual(ROOT, manifest.version)
    return { files, inputs: ['docs', ...inputs] }
  },
}

function executablePart(name: string, executable: Executable, inspectorPort?: number): Part {
  const plugins = inspectorPort === undefined ? [] : [allowInspector]
  const options = { ...executable.options, ...WITH_SOURCE_MAPS, plugins }
  const build = async () => {
    const { files, inputs } = await bundle(ROOT, executable.entry, options)
    return { files: withDebugEntry(files, inspectorPort), inputs }
  }
  return { name, directory: executable.directory, needsRestart: true, build }
}

function servicePart(service: Service, scratch: string): Part {
  const { version } = manifest
  const entry = service.name === 'artifact-repo' ? 'test/dev/repository.ts' : service.entry
  const build = async () => {
    // Every build differs, or an undone edit would give a build that the node has abandoned.
    const id = randomUUID()
    const options = { ...WITH_SOURCE_MAPS, footer: { js: `// ${id}` } }
    const { files, inputs } = await bundle(ROOT, entry, options)
    const module = files[0]!
    // Importing the source again would return the cached modules.
    const modulePath = join(scratch, `${id}.mjs`)
    writeFileSync(modulePath, module.contents)
    const jar = await packService(ROOT, service, { module, modulePath, version, isRelease: false })
    rmSync(modulePath)
    return { files: [jar], inputs: [descriptorSourceOf(service), ...inputs] }
  }
  return { name: service.name, directory: 'lib/infra', needsRestart: true, build }
}

function withAncestors(path: string): string[] {
  return path === '.' ? [] : [path, ...withAncestors(dirname(path))]
}
