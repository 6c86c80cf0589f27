/** Builds the command line a second time, without the server, and packs it for npm. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { Plugin } from 'esbuild'
import { Header } from 'tar'
import { CLIENT_NAME, CLIENT_PACKAGE } from '../src/base/client-package.ts'
import type { File } from './build-output.ts'
import { type Executable, PROGRAM } from './build-server.ts'
import { lazyBuiltIns, lazyGot, sourceOf, undividedCore } from './fast-start.ts'
import { narrowIndexes } from './narrow-indexes.ts'

/**
 * The modules that the client leaves out, by where their commands are run. They must be imported on
 * demand, and `FULL_PROGRAM_WORDS` in the launcher must match their commands.
 */
const LEFT_OUT = {
  server: [
    'node/index',
    'node/stop',
    'cli/commands/backup/create',
    'cli/commands/backup/extract',
    'cli/commands/backup/inspect',
    'cli/commands/backup/restore',
    'cli/commands/backup/setup',
    'cli/commands/cluster/form',
    'cli/commands/cluster/join',
    'cli/commands/cluster/recover',
    'cli/commands/cluster/start',
    'cli/commands/node/start',
    'cli/commands/salvage/salvage',
  ],
  workstation: [
    'cli/commands/slice/build',
    'cli/commands/slice/dev',
    'cli/commands/slice/new',
    'cli/commands/slice/new-java',
  ],
}

/** The server's code, and the packages with native code. */
const NOT_FOR_CLIENT =
  /^src\/(?:node|cluster|storage|bootstrap|platform\/(?!blueprint))|node_modules\/(?:esbuild|level|msgpackr)\//

const leaveOutServer: Plugin = {
  name: 'leave-out-server',
  setup(build) {
    const source = sourceOf(build)
    const places = new Map(
      Object.entries(LEFT_OUT).flatMap(([place, names]) =>
        names.map((name) => [join(source, `${name}.ts`), place]),
      ),
    )
    build.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const place = kind === 'dynamic-import' ? places.get(join(resolveDir, path)) : undefined
      return place === undefined ? undefined : { path: place, namespace: 'left-out' }
    })
    build.onLoad({ filter: /./, namespace: 'left-out' }, ({ path: place }) => ({
      contents: `import { NeedsFullProgram } from './cli/full-program.ts'
        throw new NeedsFullProgram('${place}')`,
      resolveDir: source,
    }))
    build.onEnd(({ metafile }) => {
      const found = Object.keys(metafile?.inputs ?? {}).find((path) => NOT_FOR_CLIENT.test(path))
      if (found === undefined) return undefined
      return { errors: [{ text: `the client imports ${found}: add its command to LEFT_OUT` }] }
    })
  },
}

export const CLIENT: Executable = {
  entry: PROGRAM.entry,
  directory: CLIENT_PACKAGE.directory,
  options: {
    splitting: true,
    plugins: [leaveOutServer, undividedCore, lazyGot, lazyBuiltIns, narrowIndexes],
  },
}

/** Returns the list with which the launcher of a checkout quickly finds edits since the build. */
export function listSources(inputs: readonly string[]): File {
  const paths = inputs.filter((path) => path.startsWith('src/')).map((path) => path.split('?')[0])
  return { name: 'SOURCES', contents: Buffer.from([...new Set(paths)].sort().join('\n')) }
}

/** Returns the npm package, with the launcher and the `files` of the client's bundle. */
export async function packClient(root: string, files: readonly File[]): Promise<File> {
  const read = async (name: string) => ({ name, contents: await readFile(join(root, name)) })
  const { version, license, type, engines, bin } = JSON.parse(
    `${(await read('package.json')).contents}`,
  )
  const manifest = { name: CLIENT_NAME, version, license, private: true, type, engines, bin }
  const entries = [
    { name: 'package.json', contents: Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`) },
    await read('LICENSE'),
    await read(bin.aether),
    ...files.map(({ name, contents }) => ({ name: `${CLIENT.directory}/${name}`, contents })),
  ]
  const end = Buffer.alloc(2 * TAR_BLOCK_BYTES)
  const archive = Buffer.concat([...entries.flatMap(toTarBlocks), end])
  return { name: CLIENT_PACKAGE.name, contents: gzipSync(archive) }
}

const TAR_BLOCK_BYTES = 512

/** The date that `npm pack` gives all files, so that packages are reproducible. */
const PACKED_AT = new Date('1985-10-26T08:15:00Z')

function toTarBlocks({ name, contents }: File): Uint8Array[] {
  const size = contents.length
  const mode = name.startsWith('bin/') ? 0o755 : 0o644
  const header = Buffer.alloc(TAR_BLOCK_BYTES)
  new Header({ path: `package/${name}`, type: 'File', size, mode, mtime: PACKED_AT }).encode(header)
  const padding = Buffer.alloc((TAR_BLOCK_BYTES - (size % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES)
  return [header, contents, padding]
}
